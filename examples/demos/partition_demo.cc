// assent-partition-demo: during three-phase commits, all coordinators fail and one of three agents
// is partitioned. Prints each side's actions; the last line is the result. Started by
// examples/partition-demo in a user namespace.
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <thread>

#include "examples/demos/multi_host_cluster.h"
#include "tests/support/bank/bank.h"
#include "tests/support/process/stop_point.h"
#include "tests/support/process/temp_dir.h"
#include "tests/support/wait.h"

namespace assent::test_support {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Time = std::chrono::steady_clock;

constexpr size_t kCutOff = 2;  // db3.
constexpr int kClients = 4;
// Each transfer sends three COMMITs. The leader stops before the first one of transfer 101.
constexpr int kCommitsSent = 3 * 100;
constexpr seconds kStepTimeout{60};
// Time for the agents to process the leader's last messages; shorter than their timeout.
constexpr milliseconds kDrainTime{300};
// How long to check that the minority does not decide.
constexpr seconds kMinorityWait{4};
constexpr uint64_t kTransfersAfter = 50;

volatile std::sig_atomic_t g_interrupted = 0;
void OnSignal(int) { g_interrupted = 1; }

class Demo {
 public:
  // `root` holds all files of the demo.
  explicit Demo(TempDir& root) : root_(root) {}
  int Run();

 private:
  // The steps, in order. An error ends the demo.
  Status Begin();
  Status LoseCoordinators();
  Status MajorityFinishes();
  Status MinorityWaits();
  Status Heal();
  Status CoordinatorsReturn();
  int End(const Status& status);

  void Say(const std::string& text) const {
    const double elapsed = std::chrono::duration<double>(Time::now() - begin_).count();
    std::printf("%5.1fs  %s\n", elapsed, text.c_str());
    std::fflush(stdout);
  }
  // Continues the previous line of output.
  static void More(const std::string& text) {
    std::printf("        %s\n", text.c_str());
    std::fflush(stdout);
  }
  static Status Await(const std::string& what, const std::function<bool()>& condition) {
    const bool met = WaitUntil(kStepTimeout, [&] { return g_interrupted != 0 || condition(); });
    if (g_interrupted != 0) return Aborted("interrupted");
    if (met) return Ok();
    return DeadlineExceeded("timed out after " + std::to_string(kStepTimeout.count()) +
                            " s waiting until " + what);
  }
  // The number of prepared transfers in one database, or -1 if the query fails.
  int Prepared(size_t site) const {
    auto prepared = cluster_->sites().at(site).database.Prepared();
    return prepared.ok() ? *prepared : -1;
  }
  // The outcomes that the agents decided without a coordinator, by gtrid, from their logs.
  std::map<std::string, std::string> EndedByAgents() const;
  size_t Ended(const std::string& outcome) const;

  TempDir& root_;
  const Time::time_point begin_ = Time::now();
  std::unique_ptr<MultiHostCluster> cluster_;
  std::unique_ptr<Bank> bank_;
  std::array<StopPoint, MultiHostCluster::kSites> stops_{
      StopPoint("coord.commit.before_send", kCommitsSent + 1),
      StopPoint("coord.commit.before_send", kCommitsSent + 1),
      StopPoint("coord.commit.before_send", kCommitsSent + 1)};
};

std::string Transfers(size_t count) {
  return std::to_string(count) + (count == 1 ? " transfer" : " transfers");
}

std::map<std::string, std::string> Demo::EndedByAgents() const {
  std::map<std::string, std::string> ended;
  for (const MultiHostCluster::Site& site : cluster_->sites()) {
    std::istringstream log(site.agent->Log());
    for (std::string line; std::getline(log, line);) {
      if (line.find(" ended_without_coordinator ") == std::string::npos) continue;
      auto value = [&line](const std::string& key) {
        const size_t begin = line.find(" " + key + "=") + key.size() + 2;
        return line.substr(begin, line.find(' ', begin) - begin);
      };
      ended[value("gtrid")] = value("outcome");
    }
  }
  return ended;
}

size_t Demo::Ended(const std::string& outcome) const {
  size_t count = 0;
  for (const auto& [gtrid, its] : EndedByAgents()) count += its == outcome ? 1 : 0;
  return count;
}

Status Demo::Begin() {
  Say("Starting six hosts: db1 (PostgreSQL), db2 (MariaDB), db3 (PostgreSQL), three coordinators.");
  auto cluster = MultiHostCluster::Start();
  if (!cluster.ok()) return cluster.status();
  cluster_ = std::move(*cluster);
  std::array<Environment, MultiHostCluster::kSites> environments;
  for (size_t i = 0; i < stops_.size(); ++i) {
    environments.at(i) = stops_.at(i).Env();
    // A resent COMMIT would count towards the stop point.
    environments.at(i)["ASSENT_RESEND_INTERVAL_MS"] = "30000";
  }
  Status s = cluster_->StartCoordinators(environments);
  if (s.ok()) s = cluster_->WaitServing();
  if (!s.ok()) return s;
  bank_ = std::make_unique<Bank>(
      cluster_->ForBank(),
      BankOptions{.concurrency = kClients, .protocol = client::Protocol::kThreePhase});
  if (s = bank_->Open(); !s.ok()) return s;
  Say(std::to_string(kClients) +
      " clients transfer money; every transfer changes all three databases.");
  return bank_->Start();
}

Status Demo::LoseCoordinators() {
  size_t leader = 0;
  Status s = Await("the leader has sent enough COMMITs", [&] {
    for (leader = 0; leader < stops_.size(); ++leader) {
      if (stops_.at(leader).IsReached()) return true;
    }
    return false;
  });
  if (!s.ok()) return s;
  // Kill the paused leader last, or another node would take over.
  for (size_t i = 1; i <= stops_.size(); ++i) {
    cluster_->coordinators().at((leader + i) % stops_.size())->Kill9();
  }
  if (s = cluster_->Unplug(kCutOff); !s.ok()) return s;
  Say(Transfers(bank_->progress().committed) +
      " committed. For the next one, a majority of the agents");
  More("has accepted PRE-COMMIT from coordinator " + std::to_string(leader + 1) + ", the leader.");
  Say("Before it sends COMMIT, all coordinators are killed and db3 is disconnected.");
  std::this_thread::sleep_for(kDrainTime);
  Say("Prepared transfers that hold row locks: " + std::to_string(Prepared(0)) + " in db1, " +
      std::to_string(Prepared(1)) + " in db2, " + std::to_string(Prepared(2)) + " in db3.");
  return Ok();
}

Status Demo::MajorityFinishes() {
  Say("db1 and db2 form a quorum (2 of 3). Their agents run the termination protocol.");
  Status s =
      Await("db1 and db2 have finished", [&] { return Prepared(0) == 0 && Prepared(1) == 0; });
  if (!s.ok()) return s;
  const size_t committed = Ended("committed");
  const size_t aborted = Ended("aborted");
  Say("They finish without a coordinator: " + Transfers(committed) + " committed" +
      (aborted == 0 ? "." : ","));
  if (aborted > 0) More("and " + Transfers(aborted) + " without a PRE-COMMIT rolled back.");
  if (committed == 0) return Internal("a transfer that a quorum had pre-committed did not commit");
  return Ok();
}

Status Demo::MinorityWaits() {
  const int before = Prepared(kCutOff);
  if (before <= 0) return Internal("db3 has no prepared transfer");
  Say("db3 has no quorum (1 of 3), so it must not decide.");
  if (WaitUntil(kMinorityWait, [&] { return g_interrupted != 0 || Prepared(kCutOff) != before; })) {
    return g_interrupted != 0 ? Aborted("interrupted") : Internal("db3 decided without a quorum");
  }
  Say("db3 is still waiting, and holds the locks of " + Transfers(static_cast<size_t>(before)) +
      ".");
  return Ok();
}

Status Demo::Heal() {
  if (Status s = cluster_->Plug(kCutOff); !s.ok()) return s;
  Say("db3 is reconnected; there is still no coordinator.");
  Status s = Await("db3 has finished", [&] { return Prepared(kCutOff) == 0; });
  if (s.ok()) Say("db3 has received the outcomes from the other agents and applied them.");
  return s;
}

Status Demo::CoordinatorsReturn() {
  if (Status s = cluster_->StartCoordinators(); !s.ok()) return s;
  Say("The coordinators restart, get the outcomes from the agents, and report them to clients.");
  const uint64_t goal = bank_->progress().committed + kTransfersAfter;
  Status s = Await("transfers commit again", [&] { return bank_->progress().committed >= goal; });
  if (s.ok()) Say("New transfers commit. The clients stop, and the balances are verified.");
  return s;
}

int Demo::End(const Status& status) {
  if (g_interrupted != 0) return 130;
  BankReport report;
  if (status.ok()) {
    bank_->Stop(kHangTimeout);
    report = bank_->Check(kHangTimeout);
  } else {
    report.problems.push_back(status.message());
  }
  constexpr size_t kShownMax = 20;
  for (size_t i = 0; i < report.problems.size() && i < kShownMax; ++i) {
    std::fprintf(stderr, "problem: %s\n", report.problems[i].c_str());
  }
  if (!report.ok() && cluster_ != nullptr) {
    cluster_->Keep();
    root_.Keep();
    std::fprintf(stderr, "Logs and configs are kept in %s\n", cluster_->dir().c_str());
  }
  std::printf(
      "partition-demo: %s committed=%llu aborted=%llu unknown=%llu in_doubt=%llu "
      "ended_by_agents=%zu sum_before=%lld sum_after=%lld\n",
      report.ok() ? "ok" : "failed", static_cast<unsigned long long>(report.committed),
      static_cast<unsigned long long>(report.aborted),
      static_cast<unsigned long long>(report.unknown),
      static_cast<unsigned long long>(report.in_doubt),
      cluster_ == nullptr ? 0 : EndedByAgents().size(), static_cast<long long>(report.sum_before),
      static_cast<long long>(report.sum_after));
  std::fflush(stdout);
  return report.ok() ? 0 : 1;
}

int Demo::Run() {
  Status s = Begin();
  for (auto part : {&Demo::LoseCoordinators, &Demo::MajorityFinishes, &Demo::MinorityWaits,
                    &Demo::Heal, &Demo::CoordinatorsReturn}) {
    if (s.ok()) s = (this->*part)();
  }
  return End(s);
}

}  // namespace
}  // namespace assent::test_support

int main() {
  struct sigaction action {};
  action.sa_handler = assent::test_support::OnSignal;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  assent::test_support::TempDir root;
  setenv("TMPDIR", root.path().c_str(), 1);
  return assent::test_support::Demo(root).Run();
}
