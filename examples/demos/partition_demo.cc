// assent-partition-demo: three-phase commits lose all coordinators at once, and one of three agents
// is cut off. Says what each side knows and does; its last line tells how it went. Started by
// examples/partition-demo, in a user namespace.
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
#include "tests/support/bank.h"
#include "tests/support/stop_point.h"
#include "tests/support/temp_dir.h"
#include "tests/support/wait.h"

namespace assent::test_support {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Time = std::chrono::steady_clock;

constexpr size_t kCutOff = 2;  // db3.
constexpr int kClients = 4;
// COMMIT goes to three agents; the first of the 101st transfer's is where the leader stops.
constexpr int kCommitsSaid = 3 * 100;
constexpr seconds kStepMax{60};
// Within which agents do what a coordinator told them before its end; shorter than their patience.
constexpr milliseconds kLastWords{300};
// So long the side that was cut off is watched, which must not decide.
constexpr seconds kWatched{4};
constexpr uint64_t kTransfersAfter = 50;

volatile std::sig_atomic_t g_interrupted = 0;
void OnSignal(int) { g_interrupted = 1; }

class Demo {
 public:
  // `all`: the one directory for all that is made.
  explicit Demo(TempDir& all) : all_(all) {}
  int Run();

 private:
  // Each is a part of the story; an error ends it.
  Status Begin();
  Status LoseCoordinators();
  Status MajorityFinishes();
  Status MinorityWaits();
  Status Heal();
  Status CoordinatorsReturn();
  int End(const Status& told);

  void Say(const std::string& text) const {
    const double elapsed = std::chrono::duration<double>(Time::now() - begin_).count();
    std::printf("%5.1fs  %s\n", elapsed, text.c_str());
    std::fflush(stdout);
  }
  // The second line of what was said.
  static void More(const std::string& text) {
    std::printf("        %s\n", text.c_str());
    std::fflush(stdout);
  }
  // Waits for what must come.
  static Status Await(const std::string& what, const std::function<bool()>& condition) {
    const bool came = WaitUntil(kStepMax, [&] { return g_interrupted != 0 || condition(); });
    if (g_interrupted != 0) return Aborted("interrupted");
    if (came) return Ok();
    return DeadlineExceeded("waited " + std::to_string(kStepMax.count()) + " s in vain until " +
                            what);
  }
  // Transfers that stand prepared in one database; -1: it can't be asked.
  int Prepared(size_t site) const {
    auto prepared = house_->sites().at(site).database.Prepared();
    return prepared.ok() ? *prepared : -1;
  }
  // What the agents have ended among themselves: the outcome of each gtrid, by their logs.
  std::map<std::string, std::string> EndedByAgents() const;
  size_t Ended(const std::string& outcome) const;

  TempDir& all_;
  const Time::time_point begin_ = Time::now();
  std::unique_ptr<ScatteredHouse> house_;
  std::unique_ptr<Bank> bank_;
  std::array<StopPoint, ScatteredHouse::kSites> stops_{
      StopPoint("coord.commit.before_send", kCommitsSaid + 1),
      StopPoint("coord.commit.before_send", kCommitsSaid + 1),
      StopPoint("coord.commit.before_send", kCommitsSaid + 1)};
};

std::string Transfers(size_t count) {
  return std::to_string(count) + (count == 1 ? " transfer" : " transfers");
}

std::map<std::string, std::string> Demo::EndedByAgents() const {
  std::map<std::string, std::string> ended;
  for (const ScatteredHouse::Site& site : house_->sites()) {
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
  auto house = ScatteredHouse::Start();
  if (!house.ok()) return house.status();
  house_ = std::move(*house);
  std::array<Environment, ScatteredHouse::kSites> environments;
  for (size_t i = 0; i < stops_.size(); ++i) {
    environments.at(i) = stops_.at(i).Env();
    // A COMMIT that is repeated would be counted, too.
    environments.at(i)["ASSENT_RESEND_INTERVAL_MS"] = "30000";
  }
  Status s = house_->StartCoordinators(environments);
  if (s.ok()) s = house_->WaitServing();
  if (!s.ok()) return s;
  bank_ = std::make_unique<Bank>(
      house_->ForBank(),
      BankOptions{.concurrency = kClients, .protocol = client::Protocol::kThreePhase});
  if (s = bank_->Open(); !s.ok()) return s;
  Say(std::to_string(kClients) +
      " clients move money; every transfer changes all three databases.");
  return bank_->Start();
}

Status Demo::LoseCoordinators() {
  size_t leader = 0;
  Status s = Await("a coordinator has said enough commits", [&] {
    for (leader = 0; leader < stops_.size(); ++leader) {
      if (stops_.at(leader).IsReached()) return true;
    }
    return false;
  });
  if (!s.ok()) return s;
  // The leader last: it stands still, and another one would take over.
  for (size_t i = 1; i <= stops_.size(); ++i) {
    house_->coordinators().at((leader + i) % stops_.size())->Kill9();
  }
  if (s = house_->Unplug(kCutOff); !s.ok()) return s;
  Say(Transfers(bank_->progress().committed) +
      " committed. For the next, a majority of the agents");
  More("has accepted PRE-COMMIT of coordinator " + std::to_string(leader + 1) + ", which leads.");
  Say("Before it says COMMIT, all coordinators are killed, and the cable of db3 is pulled.");
  std::this_thread::sleep_for(kLastWords);
  Say("Left prepared, with locked rows: " + std::to_string(Prepared(0)) + " in db1, " +
      std::to_string(Prepared(1)) + " in db2, " + std::to_string(Prepared(2)) + " in db3.");
  return Ok();
}

Status Demo::MajorityFinishes() {
  Say("db1 and db2 reach each other: two of three, a majority. They ask what was promised.");
  Status s =
      Await("db1 and db2 have finished", [&] { return Prepared(0) == 0 && Prepared(1) == 0; });
  if (!s.ok()) return s;
  const size_t committed = Ended("committed");
  const size_t aborted = Ended("aborted");
  Say("They finish without a coordinator: " + Transfers(committed) + " committed, as promised" +
      (aborted == 0 ? "." : ","));
  if (aborted > 0) More("and " + Transfers(aborted) + " rolled back, for want of a promise.");
  if (committed == 0) return Internal("what a majority had promised to commit is not committed");
  return Ok();
}

Status Demo::MinorityWaits() {
  const int before = Prepared(kCutOff);
  if (before <= 0) return Internal("db3 holds nothing that waits");
  Say("db3 reaches nobody: one of three is no majority, and must not guess.");
  if (WaitUntil(kWatched, [&] { return g_interrupted != 0 || Prepared(kCutOff) != before; })) {
    return g_interrupted != 0 ? Aborted("interrupted") : Internal("db3 has decided alone");
  }
  Say("db3 still waits, and keeps the locks of " + Transfers(static_cast<size_t>(before)) + ".");
  return Ok();
}

Status Demo::Heal() {
  if (Status s = house_->Plug(kCutOff); !s.ok()) return s;
  Say("The cable of db3 is back; there is still no coordinator.");
  Status s = Await("db3 has finished", [&] { return Prepared(kCutOff) == 0; });
  if (s.ok()) Say("db3 has heard from the others how it ended, and does the same.");
  return s;
}

Status Demo::CoordinatorsReturn() {
  if (Status s = house_->StartCoordinators(); !s.ok()) return s;
  Say("The coordinators are back. They ask the agents how it ended, and tell the clients.");
  const uint64_t goal = bank_->progress().committed + kTransfersAfter;
  Status s = Await("transfers commit again", [&] { return bank_->progress().committed >= goal; });
  if (s.ok()) Say("New transfers commit. The clients stop, and the books are compared.");
  return s;
}

int Demo::End(const Status& told) {
  if (g_interrupted != 0) return 130;
  BankReport report;
  if (told.ok()) {
    bank_->Stop(kHangTimeout);
    report = bank_->Check(kHangTimeout);
  } else {
    report.problems.push_back(told.message());
  }
  constexpr size_t kShownMax = 20;
  for (size_t i = 0; i < report.problems.size() && i < kShownMax; ++i) {
    std::fprintf(stderr, "problem: %s\n", report.problems[i].c_str());
  }
  if (!report.ok() && house_ != nullptr) {
    house_->Keep();
    all_.Keep();
    std::fprintf(stderr, "Logs and configs are kept in %s\n", house_->dir().c_str());
  }
  std::printf(
      "partition-demo: %s committed=%llu aborted=%llu unknown=%llu in_doubt=%llu "
      "ended_by_agents=%zu sum_before=%lld sum_after=%lld\n",
      report.ok() ? "ok" : "failed", static_cast<unsigned long long>(report.committed),
      static_cast<unsigned long long>(report.aborted),
      static_cast<unsigned long long>(report.unknown),
      static_cast<unsigned long long>(report.in_doubt),
      house_ == nullptr ? 0 : EndedByAgents().size(), static_cast<long long>(report.sum_before),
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
  assent::test_support::TempDir all;
  setenv("TMPDIR", all.path().c_str(), 1);
  return assent::test_support::Demo(all).Run();
}
