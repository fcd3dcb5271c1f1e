// The Node.js package, installed in a project outside of the checkout, on real databases and a
// group of three coordinators.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/bank/bank_books.h"
#include "tests/support/cluster/deployment.h"
#include "tests/support/cluster/leader.h"
#include "tests/support/inputs/doc_page.h"
#include "tests/support/network/certificates.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"
#include "tests/support/wait.h"

namespace assent {
namespace {

using test_support::Argv;
using test_support::Deployment;
using test_support::Environment;
using test_support::kHangTimeout;
using test_support::Process;
using test_support::ReadFile;
using test_support::WaitUntil;
using testing::HasSubstr;

constexpr int kAccounts = 4;
constexpr int64_t kBalance = 1'000'000;

std::unique_ptr<Deployment> house;

// Keeps a stalled process from causing an election or an abort. A failover has to wait for the
// election timeout, and a lost report for finish_grace_ms, so these two are shorter.
test_support::Toml LongTimeouts() {
  return {{"election_timeout_ms", "5000"},
          {"finish_grace_ms", "15000"},
          {"link_silence_max_ms", "60000"},
          {"prepare_timeout_ms", "60000"},
          {"apply_wait_ms", "60000"}};
}

class HouseOfNode final : public testing::Environment {
 public:
  void SetUp() override {
    if (std::getenv("ASSENT_NODE_PROJECT") == nullptr) return;
    auto started = Deployment::Start(
        {.coordinators = 3, .coordinator_settings = LongTimeouts(), .three_phase = true});
    ASSERT_TRUE(started.ok()) << started.status().ToString();
    for (const char* sql :
         {"CREATE TABLE accounts(id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)",
          "CREATE TABLE transfers(id VARCHAR(32) PRIMARY KEY, account BIGINT, delta BIGINT)",
          "INSERT INTO accounts VALUES (1, 1000000), (2, 1000000), (3, 1000000), (4, 1000000)"}) {
      ASSERT_TRUE((*started)->postgres().Execute(sql).ok());
      ASSERT_TRUE((*started)->mariadb().Execute(sql).ok());
    }
    house = std::move(*started);
  }
  void TearDown() override { house.reset(); }
};
const auto* const registered = testing::AddGlobalTestEnvironment(new HouseOfNode);

class NodePackageTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(registered, nullptr);
    const char* project = std::getenv("ASSENT_NODE_PROJECT");
    if (project == nullptr)
      GTEST_SKIP() << "ASSENT_NODE_PROJECT names no project: run ./tests/run clients";
    ASSERT_NE(house, nullptr) << "the deployment did not start";
    project_ = project;
  }

  // The environment variables that the programs in project/ read.
  static Environment Places() {
    std::string coordinators;
    for (const std::string& endpoint : house->endpoints()) {
      coordinators += (coordinators.empty() ? "" : ",") + endpoint;
    }
    return {{"COORDINATORS", coordinators},
            {"POSTGRESQL_AGENT", house->postgres_agent().endpoint()},
            {"MARIADB_AGENT", house->mariadb_agent().endpoint()},
            {"POSTGRESQL_URL", house->postgres().Url()},
            {"MARIADB_URL",
             "mysql://root@127.0.0.1:" + std::to_string(house->mariadb().port()) + "/bank"}};
  }

  std::unique_ptr<Process> Start(Argv argv, const Environment& env, const std::string& log) const {
    argv.insert(argv.begin(), "node");
    auto process = Process::Spawn(
        argv, env, {.stdout_file = log, .stderr_file = log, .working_dir = project_});
    EXPECT_TRUE(process.ok()) << process.status().ToString();
    return process.ok() ? std::move(*process) : nullptr;
  }

  // Writes the example under that heading of docs/guides/node.md into the project.
  std::string Example(const std::string& mark, const std::string& containing) const {
    for (const test_support::DocBlock& block : test_support::DocBlocks("docs/guides/node.md")) {
      if (block.mark != mark || block.language != "js" ||
          block.text.find(containing) == std::string::npos)
        continue;
      const std::string file = project_ + "/example" + std::to_string(block.line) + ".mjs";
      EXPECT_TRUE(test_support::WriteFile(file, block.text).ok());
      return file;
    }
    ADD_FAILURE() << "docs/guides/node.md has no such example under " << mark;
    return "";
  }

  // Runs a program to its end, and returns what it printed.
  std::string Run(const Argv& argv, const Environment& env) const {
    const std::string log = dir_.File("program.log");
    EXPECT_TRUE(test_support::WriteFile(log, "").ok());
    auto program = Start(argv, env, log);
    if (program == nullptr) return "";
    auto end = program->Wait(kHangTimeout);
    EXPECT_TRUE(end && end->ok()) << ReadFile(log);
    return ReadFile(log);
  }

  // As Run, of an example that moves money.
  std::string RunExample(const Argv& argv, const Environment& env) const {
    const int64_t before = Given();
    std::string said = Run(argv, env);
    EXPECT_EQ(Given() - before, 50) << said;
    return said;
  }

  // The balance of account 2 in MariaDB, once nothing is in doubt.
  static int64_t Given() {
    auto left = house->WaitNothingPrepared(kHangTimeout);
    EXPECT_TRUE(left.ok() && *left == 0);
    auto rows = house->mariadb().Query("SELECT balance FROM accounts WHERE id = 2");
    return rows.ok() ? std::stoll(rows->at(0).at(0)) : 0;
  }

  void KillRowHolder(std::chrono::steady_clock::duration* took);

  std::string project_;
  test_support::TempDir dir_;
};

// ---- The books ----------------------------------------------------------------------------------

std::vector<test_support::ToldTransfer> ReadTold(const std::string& log) {
  std::vector<test_support::ToldTransfer> told;
  std::istringstream lines(log);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string id, gtrid, outcome, more;
    if (!(words >> id >> gtrid >> outcome) || words >> more) continue;
    using test_support::Told;
    if (outcome == "COMMITTED") told.push_back({id, gtrid, Told::kCommitted, {}});
    if (outcome == "ABORTED") told.push_back({id, gtrid, Told::kAborted, {}});
    if (outcome == "UNKNOWN") told.push_back({id, gtrid, Told::kUnknown, {}});
  }
  return told;
}

template <typename Server>
test_support::Books ReadBooks(const Server& server) {
  test_support::Books books;
  auto transfers = server.Query("SELECT id, account, delta FROM transfers");
  auto accounts = server.Query("SELECT id, balance FROM accounts");
  EXPECT_TRUE(transfers.ok() && accounts.ok());
  if (!transfers.ok() || !accounts.ok()) return books;
  for (const auto& row : *transfers)
    books.transfers[row[0]] = {std::stoll(row[1]), std::stoll(row[2])};
  for (const auto& row : *accounts) books.balances[std::stoll(row[0])] = std::stoll(row[1]);
  return books;
}

// First, since the examples move money without a line in `transfers`.
TEST_F(NodePackageTest, BooksAreRightThoughTheLeaderIsKilled) {
  const std::string log = dir_.File("transfers.log");
  auto transfers = Start({"transfers.mjs"}, Places(), log);
  ASSERT_NE(transfers, nullptr);
  auto committed = [&log] {
    const auto told = ReadTold(ReadFile(log));
    return std::ranges::count(told, test_support::Told::kCommitted,
                              &test_support::ToldTransfer::told);
  };
  auto wait_for_more = [&](int64_t more) {
    const int64_t wanted = committed() + more;
    return WaitUntil([&] { return committed() >= wanted || !transfers->Running(); }) &&
           transfers->Running();
  };
  ASSERT_TRUE(wait_for_more(50)) << ReadFile(log);
  for (int round = 0; round < 2; ++round) {
    test_support::AssentdProcess* leader = test_support::WaitLeader(*house, kHangTimeout);
    ASSERT_NE(leader, nullptr);
    leader->Kill9();
    EXPECT_TRUE(wait_for_more(50)) << "nothing was committed after the leader had died";
    ASSERT_TRUE(leader->Start().ok());
  }
  transfers->Signal(SIGTERM);
  auto end = transfers->Wait(kHangTimeout);
  ASSERT_TRUE(end && end->ok()) << ReadFile(log);

  auto left = house->WaitNothingPrepared(kHangTimeout);
  ASSERT_TRUE(left.ok()) << left.status().ToString();
  EXPECT_EQ(*left, 0);
  test_support::BankReport report;
  CompareBooks(
      ReadTold(ReadFile(log)),
      {{"PostgreSQL", ReadBooks(house->postgres())}, {"MariaDB", ReadBooks(house->mariadb())}},
      kBalance, &report);
  EXPECT_THAT(report.problems, testing::IsEmpty());
  EXPECT_EQ(report.unknown, 0u);
  EXPECT_EQ(report.sum_after, 2 * kAccounts * kBalance);
  std::cout << report.committed << " committed, " << report.aborted << " aborted\n";

  const auto told = ReadTold(ReadFile(log));
  const auto one =
      std::ranges::find(told, test_support::Told::kCommitted, &test_support::ToldTransfer::told);
  ASSERT_NE(one, told.end());
  EXPECT_EQ(Run({"outcome.mjs", one->gtrid}, Places()), "COMMITTED\n");
}

// The transaction's timeout is an hour, so only the detection of the dead client frees the row.
void NodePackageTest::KillRowHolder(std::chrono::steady_clock::duration* took) {
  const std::string log = dir_.File("holds.log");
  auto holder = Start({"holds.mjs"}, Places(), log);
  ASSERT_NE(holder, nullptr);
  ASSERT_TRUE(WaitUntil([&] { return ReadFile(log).find("holds") != std::string::npos; }))
      << ReadFile(log);
  holder->Kill9();
  const auto killed = std::chrono::steady_clock::now();
  std::string balance;
  ASSERT_TRUE(WaitUntil([&] {
    auto rows =
        house->postgres().Query("SELECT balance FROM accounts WHERE id = 1 FOR UPDATE NOWAIT");
    if (rows.ok()) balance = rows->at(0).at(0);
    return rows.ok();
  })) << "the row is still locked";
  *took = std::chrono::steady_clock::now() - killed;
  EXPECT_NE(balance, "0");
}

TEST_F(NodePackageTest, TheRowsOfAKilledProcessAreFree) {
  std::chrono::steady_clock::duration took{};
  KillRowHolder(&took);
}

TEST_F(NodePackageTest, PerfTheRowsOfAKilledProcessAreFreeWithinTenSeconds) {
  std::chrono::steady_clock::duration took{};
  ASSERT_NO_FATAL_FAILURE(KillRowHolder(&took));
  EXPECT_LT(took, std::chrono::seconds(10));
}

TEST_F(NodePackageTest, SpeaksMutualTls) {
  const auto secure = Deployment::Start({.coordinator_settings = LongTimeouts(), .tls = true});
  ASSERT_TRUE(secure.ok()) << secure.status().ToString();
  Environment places = Places();
  places["COORDINATORS"] = (*secure)->coordinator().endpoint();
  places["POSTGRESQL_AGENT"] = (*secure)->postgres_agent().endpoint();
  places["TLS"] = test_support::TestCertificates();
  const std::string said = Run({"tls.mjs"}, places);
  EXPECT_THAT(said, HasSubstr("committed\nUNAVAILABLE Begin at coordinator"));
  std::cout << said;
}

// ---- The manual, as it is printed ---------------------------------------------------------------

TEST_F(NodePackageTest, FirstProgram) {
  const std::string program = Example("A first program", "new Client");
  EXPECT_THAT(RunExample({program, Places().at("COORDINATORS"), house->postgres_agent().endpoint(),
                          house->mariadb_agent().endpoint()},
                         {}),
              HasSubstr("committed"));
}

TEST_F(NodePackageTest, ErrorsAndKeys) {
  const std::string program = Example("Retries and transient errors", "transfer-4711");
  EXPECT_THAT(RunExample({"page.mjs", program}, Places()), HasSubstr("committed"));
  // The key makes it happen once.
  const int64_t before = Given();
  EXPECT_THAT(Run({"page.mjs", program}, Places()), HasSubstr("committed"));
  EXPECT_EQ(Given(), before);
}

TEST_F(NodePackageTest, Statements) {
  EXPECT_THAT(Run({"page.mjs", Example("Statements", "tx.stream")}, Places()), HasSubstr("4n "));
}

TEST_F(NodePackageTest, ValuesAreThoseOfTheDrivers) {
  EXPECT_THAT(Run({"values.mjs"}, Places()), HasSubstr("the same"));
}

TEST_F(NodePackageTest, OwnConnections) {
  const std::string program = Example("Your own connections", "pg.Pool");
  EXPECT_THAT(RunExample({"page.mjs", program}, Places()), HasSubstr("committed"));
}

TEST_F(NodePackageTest, PassesATransactionOn) {
  const std::string port = std::to_string(test_support::PickFreePort());
  Environment callee = Places();
  callee["PORT"] = port;
  const std::string log = dir_.File("callee.log");
  auto service =
      Start({"page.mjs", Example("Without the middleware", "createServer")}, callee, log);
  ASSERT_NE(service, nullptr);
  ASSERT_TRUE(WaitUntil([&] { return ReadFile(log).find("serving") != std::string::npos; }))
      << ReadFile(log);
  Environment caller = Places();
  caller["STOCK_SERVICE"] = "http://127.0.0.1:" + port;
  EXPECT_THAT(RunExample({"page.mjs", Example("Passing a transaction on", "fetch")}, caller),
              HasSubstr("committed"));
}

}  // namespace
}  // namespace assent
