#include "tests/bench/transfer-src/transfer.h"

#include <grpcpp/create_channel.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "assent/v1/admin_service.grpc.pb.h"
#include "tests/bench/measurement/histogram.h"
#include "tests/bench/measurement/processor_time.h"
#include "tests/bench/transfer-src/counts.h"
#include "tests/bench/transfer-src/onlookers.h"
#include "tests/bench/transfer-src/runner.h"

namespace assent::bench {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using test_support::Deployment;
using test_support::Rows;

constexpr int64_t kInitialBalance = 1'000'000'000;
constexpr milliseconds kSettle{20'000};
constexpr milliseconds kWarmupStep{5'000};
// More would starve a JIT compiler on a small machine.
constexpr int kFirstWarmupWorkers = 3;

// The results of one measurement, with the CPU time used in the measured interval.
struct Worked {
  std::vector<Tally> tallies;
  Figures before;
  Figures after;
  int64_t new_connections = 0;
};
Result<Worked> Work(const House& house, const Times& times, Crew* crew) {
  Result<std::vector<Tally>> tallies = Internal("not finished");
  std::thread working([&] { tallies = crew->Work(times); });
  std::this_thread::sleep_until(times.measure_from);
  auto before = ReadProcessorTime(house, crew->pid());
  auto connections_before = CountConnections(house);
  std::this_thread::sleep_until(times.end);
  auto after = ReadProcessorTime(house, crew->pid());
  auto connections_after = CountConnections(house);
  working.join();
  if (!tallies.ok()) return tallies.status();
  if (!before.ok()) return before.status();
  if (!after.ok()) return after.status();
  if (!connections_before.ok()) return connections_before.status();
  if (!connections_after.ok()) return connections_after.status();
  return Worked{*std::move(tallies), *std::move(before), *std::move(after),
                *connections_after - *connections_before - kCountingConnections};
}

uint64_t Committed(const std::vector<Tally>& tallies) {
  uint64_t committed = 0;
  for (const Tally& tally : tallies) committed += tally.committed;
  return committed;
}

Figures MedianCalls(const std::vector<Tally>& tallies) {
  Figures medians;
  for (size_t i = 0; i < kCalls; ++i) {
    Histogram all;
    for (const Tally& tally : tallies) all.Merge(tally.calls[i]);
    if (all.count() == 0) continue;
    medians.push_back({kCallNames[i], static_cast<double>(all.Quantile(0.5).count()) / 1000});
  }
  return medians;
}

std::vector<std::unique_ptr<v1::AdminService::Stub>> AdminsOf(const Deployment& deployment) {
  std::vector<std::unique_ptr<v1::AdminService::Stub>> admins;
  for (const auto& coordinator : deployment.coordinators()) {
    admins.push_back(v1::AdminService::NewStub(
        grpc::CreateChannel(coordinator->endpoint(), grpc::InsecureChannelCredentials())));
  }
  return admins;
}

class Bench {
 public:
  explicit Bench(const House& house) : house_(house), coordinators_(AdminsOf(*house.deployment)) {}

  Result<Measurement> Measure(const Mode& mode, int concurrency, milliseconds length);

 private:
  const Deployment& deployment() const { return *house_.deployment; }
  Status FillTables(int accounts) const;
  // Waits until the coordinator has no transaction in progress.
  Status WaitAllEnded() const;
  Status Check(const std::vector<Tally>& tallies, bool one_writer) const;
  Status CheckOne(const std::string& database, const Result<Rows>& transfers,
                  const Result<Rows>& accounts, const std::vector<Tally>& tallies,
                  int64_t times) const;

  const House& house_;
  const std::vector<std::unique_ptr<v1::AdminService::Stub>> coordinators_;
};

Status Bench::FillTables(int accounts) const {
  // Every measurement starts with the same small tables, so that earlier ones do not slow it.
  for (const char* table : {"accounts", "transfers"}) {
    if (Status done = InAll(house_, std::string("TRUNCATE TABLE ") + table); !done.ok())
      return done;
  }
  std::string rows;
  for (int i = 0; i < accounts; ++i) {
    rows +=
        (i == 0 ? "(" : ", (") + std::to_string(i) + ", " + std::to_string(kInitialBalance) + ")";
  }
  if (Status done = InAll(house_, "INSERT INTO accounts VALUES " + rows); !done.ok()) return done;
  return deployment().postgres().Execute("CHECKPOINT");
}

Result<Measurement> Bench::Measure(const Mode& mode, int concurrency, milliseconds length) {
  if (Status filled = FillTables(concurrency); !filled.ok()) return filled;
  auto crew = mode.make(house_, concurrency);
  if (!crew.ok()) return crew.status();
  auto counts_before = ReadCounts(deployment());
  if (!counts_before.ok()) return counts_before.status();

  std::optional<Onlookers> onlookers;
  if (mode.watched) onlookers.emplace(house_);
  Times times;
  times.measure_from = steady_clock::now() + length / 5;
  times.end = times.measure_from + length;
  auto worked = Work(house_, times, crew->get());
  if (!worked.ok()) return worked.status();
  if (onlookers && !onlookers->trouble().ok()) return onlookers->trouble();
  onlookers.reset();
  // PostgreSQL sessions flush their statistics at the latest when they end.
  crew->reset();
  const std::vector<Tally>& tallies = worked->tallies;
  if (Status ended = WaitAllEnded(); !ended.ok()) return ended;
  if (Status checked = Check(tallies, mode.one_writer); !checked.ok()) return checked;
  auto counts_after = ReadCounts(deployment());
  if (!counts_after.ok()) return counts_after.status();

  Measurement measured{.mode = mode.name, .concurrency = concurrency};
  Histogram all;
  for (const Tally& tally : tallies) {
    all.Merge(tally.histogram);
    measured.aborted += tally.aborted;
  }
  if (all.count() == 0) return DeadlineExceeded("no transfer was committed in time");
  const double elapsed = std::chrono::duration<double>(length).count();
  const auto count = static_cast<double>(all.count());
  measured.per_second = count / elapsed;
  measured.p50 = all.Quantile(0.50);
  measured.p99 = all.Quantile(0.99);
  measured.calls = MedianCalls(tallies);
  measured.cpu = Risen(worked->before, worked->after, count);
  measured.counts = Risen(*counts_before, *counts_after, static_cast<double>(Committed(tallies)));
  measured.counts.push_back(
      {"new connections", static_cast<double>(worked->new_connections) / count});
  return measured;
}

Status Bench::WaitAllEnded() const {
  std::string last = "no response";
  size_t asked = 0;
  const bool ended = test_support::WaitUntil(kSettle, [&] {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(2));
    v1::GetStatusReply status;
    const auto& coordinator = coordinators_[asked];
    if (!coordinator->GetStatus(&context, {}, &status).ok() || !status.leader()) {
      asked = (asked + 1) % coordinators_.size();
      return false;
    }
    last = std::to_string(status.live_transactions()) + " live, " +
           std::to_string(status.unfinished_transactions()) + " unfinished and " +
           std::to_string(status.heuristic_transactions()) + " heuristic transactions";
    return status.live_transactions() == 0 && status.unfinished_transactions() == 0 &&
           status.heuristic_transactions() == 0;
  });
  return ended ? Ok() : DeadlineExceeded("at the end the coordinator has " + last);
}

Status Bench::Check(const std::vector<Tally>& tallies, bool one_writer) const {
  auto prepared = deployment().WaitNothingPrepared(kSettle);
  if (!prepared.ok()) return prepared.status();
  if (*prepared != 0) {
    return Internal(std::to_string(*prepared) + " branches are left prepared");
  }
  const std::string transfers = "SELECT count(*) FROM transfers";
  const std::string accounts = "SELECT id, balance FROM accounts ORDER BY id";
  const auto& postgres = deployment().postgres();
  for (const Ledger& ledger : house_.in_postgres) {
    const std::string& name = ledger.connect.database;
    Status checked = CheckOne("PostgreSQL, " + name, postgres.Query(transfers, name),
                              postgres.Query(accounts, name), tallies, -1);
    if (!checked.ok() || one_writer) return checked;
  }
  const auto& mariadb = deployment().mariadb();
  return CheckOne("MariaDB", mariadb.Query(transfers), mariadb.Query(accounts), tallies,
                  std::ssize(house_.in_postgres));
}

Status Bench::CheckOne(const std::string& database, const Result<Rows>& transfers,
                       const Result<Rows>& accounts, const std::vector<Tally>& tallies,
                       int64_t times) const {
  if (!transfers.ok()) return transfers.status();
  if (!accounts.ok()) return accounts.status();
  const uint64_t committed = Committed(tallies);
  if (const std::string& found = transfers->at(0).at(0); found != std::to_string(committed)) {
    return Internal(database + " holds " + found + " transfers, but " + std::to_string(committed) +
                    " were reported committed");
  }
  if (accounts->size() != tallies.size()) return Internal(database + " lost an account");
  for (size_t i = 0; i < tallies.size(); ++i) {
    const int64_t wanted = kInitialBalance + times * tallies[i].to_mariadb;
    if (const std::string& found = accounts->at(i).at(1); found != std::to_string(wanted)) {
      return Internal(database + ": account " + std::to_string(i) + " holds " + found +
                      ", but the committed transfers add up to " + std::to_string(wanted));
    }
  }
  return Ok();
}

// Without a `length`, it lasts until the runner's JIT compiler, if any, is almost idle.
Status WarmUp(Bench& bench, const Mode& mode, pid_t runner, int workers, milliseconds length) {
  if (length.count() > 0) return bench.Measure(mode, workers, length).status();
  constexpr int kStepsMax = 60;
  for (int step = 0; step < kStepsMax; ++step) {
    const milliseconds before = ReadCompilerTime(runner);
    if (auto done = bench.Measure(mode, workers, kWarmupStep); !done.ok()) {
      return done.status();
    }
    if (ReadCompilerTime(runner) - before < kWarmupStep / 20) return Ok();
  }
  return Unavailable("the JIT compiler is still busy: pass --warmup to measure regardless");
}

}  // namespace

Result<std::vector<Measurement>> RunTransfer(const TransferOptions& options,
                                             const std::function<void(const Measurement&)>& heard) {
  auto house = StartHouse(options.house);
  if (!house.ok()) return house.status();
  Bench bench(*house);
  if (Status made = CreateTables(*house); !made.ok()) return made;
  std::vector<std::unique_ptr<Runner>> runners;
  const auto start_runner = [&](const Mode& mode, House& on, const std::string& folder) -> Status {
    auto started = Runner::Start(mode.name, on, folder);
    if (!started.ok()) return started.status();
    runners.push_back(*std::move(started));
    on.runners[mode.name] = runners.back().get();
    Bench warming(on);
    // Contention makes a JVM compile some of its code again.
    for (const int workers : {kFirstWarmupWorkers, std::ranges::max(options.concurrencies)}) {
      const Status warmed =
          WarmUp(warming, mode, runners.back()->pid(), workers, options.runner_warmup / 2);
      if (!warmed.ok()) return Unavailable(mode.name + ", warm-up: " + warmed.message());
    }
    return Ok();
  };
  for (const Mode& mode : options.modes) {
    if (!mode.external) continue;
    if (Status started = start_runner(mode, *house, ""); !started.ok()) return started;
  }

  std::vector<std::pair<Mode, Bench*>> turns;
  turns.reserve(2 * options.modes.size());
  std::unique_ptr<House> other_house;
  std::unique_ptr<Bench> other_bench;
  if (!options.against.empty()) {
    HouseOptions other = options.house;
    other.bin_dir = options.against;
    auto started = StartHouse(other);
    if (!started.ok()) return started.status();
    if (Status made = CreateTables(*started); !made.ok()) return made;
    other_house = std::make_unique<House>(*std::move(started));
    other_bench = std::make_unique<Bench>(*other_house);
  }
  for (const Mode& mode : options.modes) {
    turns.emplace_back(mode, &bench);
    if (other_bench == nullptr) continue;
    if (mode.external) {
      if (options.against_runners.empty() || !mode.name.ends_with("-assent")) continue;
      if (Status started = start_runner(mode, *other_house, options.against_runners); !started.ok())
        return started;
    }
    turns.emplace_back(mode, other_bench.get()).first.name += kOtherBuild;
  }

  std::vector<Measurement> all;
  for (int round = 1; round <= options.rounds; ++round) {
    for (int concurrency : options.concurrencies) {
      // Rotate the order, so that no mode always runs after the same one.
      for (size_t turn = 0; turn < turns.size(); ++turn) {
        const auto& [mode, on] = turns[(turn + static_cast<size_t>(round - 1)) % turns.size()];
        auto measured = on->Measure(mode, concurrency, options.length);
        if (!measured.ok()) {
          return Status(measured.status().code(),
                        mode.name + " at concurrency " + std::to_string(concurrency) + ", round " +
                            std::to_string(round) + ": " + measured.status().message());
        }
        measured->round = round;
        heard(*measured);
        all.push_back(*std::move(measured));
      }
    }
  }
  return all;
}

}  // namespace assent::bench
