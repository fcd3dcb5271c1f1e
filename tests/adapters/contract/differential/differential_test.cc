// Checks the rule for SQL in adapters/resource_manager.h. Generated transactions run as branches on
// pooled sessions of one server, and on new plain connections to a twin server, while an
// administrator makes the same changes to both. CONTRIBUTING.md describes the environment
// variables.
//
// The twin is a separate server so that the adapter's sessions can't use up its server-wide limits.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <iostream>

#include "base/concat.h"
#include "tests/adapters/contract/differential/plain_transaction.h"
#include "tests/adapters/contract/differential/session_pool.h"
#include "tests/adapters/contract/differential/transcript.h"
#include "tests/support/process/temp_dir.h"

namespace assent::adapters::differential {
namespace {

constexpr int64_t kDifferencesMax = 40;  // No further block starts after this many.

void ReadNumber(const char* variable, uint64_t* number) {
  const char* text = std::getenv(variable);
  if (text == nullptr) return;
  const auto [end, error] = std::from_chars(text, text + std::strlen(text), *number);
  ASSERT_TRUE(error == std::errc() && *end == '\0' && *number > 0)
      << variable << " is '" << text << "'; set it to a positive integer";
}

std::string WithMessage(const Outcome& outcome) {
  return Compared(outcome) + (outcome.error ? ": " + outcome.error->detail : "");
}

// Runs one block on both servers, and reports the first difference of each episode.
class BlockRun {
 public:
  BlockRun(Database& tested, Database& twin, uint64_t seed, Coverage& coverage)
      : tested_(tested),
        twin_(twin),
        seed_(seed),
        coverage_(coverage),
        pool_(tested, coverage),
        transcript_(twin.workload()) {}

  void Run() {
    const Workload& workload = twin_.workload();
    Administer(workload.setup);
    for (const Episode& episode : GenerateBlock(workload, seed_)) {
      Administer(workload.refill);
      episode_start_ = transcript_.text().size();
      diverged_ = false;
      for (const Sequence& sequence : episode.sequences) {
        RunTransactions(sequence.before);
        Administer(sequence.change);
        RunTransactions(sequence.after);
        if (testing::Test::HasFatalFailure()) return;
        ++coverage_[sequence.topic];
        ++coverage_["sequences"];
      }
      Administer(episode.cleanup);
    }
  }

 private:
  void Administer(const Script& script) {
    if (testing::Test::HasFatalFailure()) return;
    transcript_.AddChange(script);
    for (const std::string& sql : script) {
      for (Database* database : {&twin_, &tested_}) {
        const Outcome outcome = database->Administer(sql);
        ASSERT_FALSE(outcome.error)
            << "seed " << seed_ << ": " << sql << ": " << WithMessage(outcome);
      }
    }
  }

  void RunTransactions(const std::vector<Transaction>& transactions) {
    if (transactions.empty()) return;
    for (const Transaction& transaction : transactions) {
      if (testing::Test::HasFatalFailure()) return;
      RunTransaction(transaction);
    }
    for (const std::string& sql : twin_.workload().contents) {
      const Outcome expected = twin_.Administer(sql);
      ASSERT_FALSE(expected.error) << sql << ": " << WithMessage(expected);
      Compare("the contents: " + sql, tested_.Administer(sql), expected);
    }
  }

  void RunTransaction(const Transaction& transaction) {
    const PlainRun plain = RunPlain(twin_, transaction);
    transcript_.AddTransaction(transaction, plain.sent);
    const std::vector<Outcome> branch = pool_.Run(transaction);
    Script steps = {"the start"};
    for (const Statement& statement : transaction.statements) steps.push_back(statement.sql);
    steps.emplace_back("the end");
    const Outcome not_run{.error = WorkError{.code = "(not run)"}};
    for (size_t i = 0; i < std::max(branch.size(), plain.outcomes.size()); ++i) {
      Compare(steps.at(i), i < branch.size() ? branch[i] : not_run,
              i < plain.outcomes.size() ? plain.outcomes[i] : not_run);
    }
    ++coverage_["transactions"];
    for (const std::string& feature : FeaturesOf(transaction)) ++coverage_[feature];
  }

  void Compare(const std::string& step, const Outcome& branch, const Outcome& plain) {
    if (diverged_ || Compared(branch) == Compared(plain)) return;
    diverged_ = true;
    const std::string file =
        Concat({testing::TempDir(), "assent-differential-", std::to_string(getpid()), "-",
                std::to_string(++coverage_["differences"]), ".sh"});
    const Status written = test_support::WriteFile(file, transcript_.text());
    ADD_FAILURE() << "Difference in " << step << "\n  branch: " << WithMessage(branch)
                  << "\n  plain:  " << WithMessage(plain)
                  << "\nRepeat with ASSENT_DIFFERENTIAL_SEED=" << seed_
                  << ". Full transcript: " << (written.ok() ? file : written.ToString()) << "\n"
                  << transcript_.text().substr(episode_start_);
  }

  Database& tested_;
  Database& twin_;
  const uint64_t seed_;
  Coverage& coverage_;
  SessionPool pool_;
  Transcript transcript_;
  size_t episode_start_ = 0;  // An offset in the transcript.
  bool diverged_ = false;     // In this episode.
};

// Two sides that always fail, or a pool that always reconnects, would also show no difference.
void ExpectCoverage(Database& tested, Coverage& coverage) {
  std::vector<std::string> required = AllFeatures();
  required.insert(required.end(), {"first use", "repeated use", "failed statement"});
  for (const Topic& topic : tested.workload().topics) required.push_back(topic.name);
  for (const auto& [name, count] : tested.OptimizationCounts()) {
    coverage[name] = count;
    required.push_back(name);
  }
  for (const std::string& name : required) EXPECT_GT(coverage[name], 0) << name;
  EXPECT_GT(coverage["reused session"], coverage["transactions"] / 3);
  EXPECT_GT(coverage["successful statement"], 3 * coverage["failed statement"]);
}

TEST(DifferentialTest, BranchesMatchNewConnections) {
  uint64_t sequences = kSequencesPerBlock;
  uint64_t first_seed = 1;
  ASSERT_NO_FATAL_FAILURE(ReadNumber("ASSENT_DIFFERENTIAL_SEQUENCES", &sequences));
  ASSERT_NO_FATAL_FAILURE(ReadNumber("ASSENT_DIFFERENTIAL_SEED", &first_seed));
  const auto tested = StartDatabase();
  if (tested.status().code() == Code::kNotFound) GTEST_SKIP() << tested.status().message();
  ASSERT_TRUE(tested.ok()) << tested.status().ToString();
  const auto twin = StartDatabase();
  ASSERT_TRUE(twin.ok()) << twin.status().ToString();

  Coverage coverage;
  for (uint64_t block = 0; block * kSequencesPerBlock < sequences; ++block) {
    ASSERT_NO_FATAL_FAILURE(BlockRun(**tested, **twin, first_seed + block, coverage).Run());
    if (coverage["differences"] >= kDifferencesMax) break;
  }
  ExpectCoverage(**tested, coverage);

  const Outcome version = (*tested)->Administer("SELECT version()");
  const auto& server = std::get<std::string>(version.results.at(0).rows.at(0).at(0));
  std::cout << "differential: " << coverage["sequences"] << " sequences from seed " << first_seed
            << ", " << coverage["transactions"] << " transactions, " << coverage["differences"]
            << " differences, server " << server.substr(0, server.find(" on ")) << "\ncoverage:";
  for (const auto& [name, count] : coverage) std::cout << " " << name << " " << count << ";";
  std::cout << "\n";
}

}  // namespace
}  // namespace assent::adapters::differential
