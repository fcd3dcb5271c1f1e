#include "tests/bench/transfer-src/crew.h"

#include <unistd.h>

#include <atomic>
#include <thread>
#include <utility>

#include "tests/bench/transfer-src/runner.h"
#include "tests/bench/workers/isolation_workers.h"
#include "tests/bench/workers/service_workers.h"

namespace assent::bench {
namespace {

using std::chrono::steady_clock;

// The state of one thread, private to it until it is joined.
struct Hand {
  std::unique_ptr<Worker> worker;
  int64_t account = 0;
  bool until_decided = false;  // Latency is measured up to the decision.
  Tally tally;
  Status status;
};

void Work(Hand* hand, const Times& times, std::atomic<bool>* stop) {
  Tally& tally = hand->tally;
  for (int64_t number = 0; !stop->load(std::memory_order_relaxed); ++number) {
    const auto begin = steady_clock::now();
    if (begin >= times.end) return;
    const int64_t id = hand->account * kIdsPerWorker + number;
    Status done = hand->worker->Transfer(id);
    const auto end = steady_clock::now();
    if (done.code() == Code::kAborted) {
      ++tally.aborted;
    } else if (!done.ok()) {
      hand->status = std::move(done);
      stop->store(true);
    } else {
      ++tally.committed;
      tally.to_mariadb -= PostgresChange(id);
      if (end < times.measure_from || end >= times.end) continue;
      const CallTimes& took = hand->worker->calls();
      tally.histogram.Add(hand->until_decided ? end - begin - took.AfterDecision() : end - begin);
      const auto& calls = took.times();
      for (size_t i = 0; i < kCalls; ++i) {
        if (calls[i].count() > 0) tally.calls[i].Add(calls[i]);
      }
    }
  }
}

class Threads final : public Crew {
 public:
  explicit Threads(std::vector<Hand> hands) : hands_(std::move(hands)) {}

  Result<std::vector<Tally>> Work(const Times& times) override {
    std::atomic<bool> stop{false};
    std::vector<std::thread> threads;
    for (Hand& hand : hands_) {
      threads.emplace_back([&hand, &times, &stop] { bench::Work(&hand, times, &stop); });
    }
    for (std::thread& thread : threads) thread.join();
    std::vector<Tally> tallies;
    for (const Hand& hand : hands_) {
      if (!hand.status.ok()) return hand.status;
      tallies.push_back(hand.tally);
    }
    return tallies;
  }
  pid_t pid() const override { return getpid(); }

 private:
  std::vector<Hand> hands_;
};

MakeCrew ThreadsOf(const MakeWorker& make) {
  return [make](const House& house, int workers) -> Result<std::unique_ptr<Crew>> {
    std::vector<Hand> hands(static_cast<size_t>(workers));
    for (size_t i = 0; i < hands.size(); ++i) {
      hands[i].account = static_cast<int64_t>(i);
      hands[i].until_decided = house.ack == client::Acknowledgement::kDecided;
      auto worker = make(house, hands[i].account);
      if (!worker.ok()) return worker.status();
      hands[i].worker = *std::move(worker);
    }
    return std::unique_ptr<Crew>(std::make_unique<Threads>(std::move(hands)));
  };
}

Mode Compared(std::string name, const MakeWorker& make, std::vector<std::string> baselines) {
  return {.name = std::move(name), .make = ThreadsOf(make), .baselines = std::move(baselines)};
}

Mode OneWriter(std::string name, const MakeWorker& make, std::vector<std::string> baselines) {
  Mode mode = Compared(std::move(name), make, std::move(baselines));
  mode.one_writer = true;
  return mode;
}

Mode External(const std::string& name, std::vector<std::string> baselines = {}) {
  return {
      .name = name, .make = RunnerCrews(name), .baselines = std::move(baselines), .external = true};
}

// FAMILY-assent, in one service, and the same writes with a called service on each database.
void AddServiceModes(const std::string& family, std::vector<std::string> peers,
                     std::vector<Mode>* to) {
  const std::string one_service = family + "-assent";
  const auto add = [&](const std::string& name, std::optional<Side> called,
                       std::vector<std::string> baselines) {
    const auto make = family == "raw" ? MakeRawServices : MakeServices;
    const auto worker = [=](const House& house, int64_t account) {
      return make(house, account, called);
    };
    to->push_back(family == "raw" || family == "cpp" ? Compared(name, worker, std::move(baselines))
                                                     : External(name, std::move(baselines)));
    to->back().services = true;
  };
  add(one_service, std::nullopt, std::move(peers));
  add(family + "-join-mariadb", Side::kMariadb, {one_service});
  add(family + "-join-postgresql", Side::kPostgres, {one_service});
}

std::vector<Mode> MakeModes() {
  std::vector<Mode> modes = {
      {kReferenceMode, ThreadsOf(MakeRawOverlapped)},
      {"raw-logged", ThreadsOf(MakeRawLogged)},
      {"raw-checked", ThreadsOf(MakeRawChecked)},
      Compared("raw-guarded", MakeRawGuarded, {"raw-checked"}),
      Compared("app-held", MakeAppHeld, {"raw-checked", "raw-guarded"}),
      {"agent-held", ThreadsOf(MakeAgentHeld)},
      {"three-phase", ThreadsOf(MakeThreePhase)},
      OneWriter("raw-local", MakeRawLocal, {}),
      OneWriter("one-writer", MakeOneWriter, {"raw-local"}),
      OneWriter("one-phase", MakeOnePhase, {"raw-local", "one-writer"}),
      {"local-serializable", ThreadsOf(MakeLocallySerializable)},
      Compared("serializable", MakeSerializable, {"local-serializable"}),
      {"hot-for-update", ThreadsOf(MakeHotForUpdate)},
      Compared("hot-serializable", MakeHotSerializable, {"hot-for-update"}),
      Compared("snapshots", MakeBesideSnapshots, {"agent-held"}),
      Compared("app-snapshots", MakeAppHeldBesideSnapshots, {"app-held"}),
      External("java-narayana"),
      External("java-atomikos"),
      External("java-seata"),
      External("java-xa", {"java-narayana", "java-atomikos", "java-seata"}),
  };
  for (const std::string script : {"python", "node"}) {
    modes.push_back(External(script + "-xa"));
    modes.push_back(External(script + "-own", {script + "-xa"}));
    modes.push_back(External(script + "-execute"));
    modes.push_back(External(script + "-batch", {script + "-execute"}));
  }
  for (const char* family : {"raw", "cpp", "python", "node", "go"})
    AddServiceModes(family, {}, &modes);
  AddServiceModes("java", {"java-xa", "java-narayana", "java-atomikos", "java-seata"}, &modes);
  return modes;
}

}  // namespace

const std::vector<Mode>& Modes() {
  static const std::vector<Mode> modes = MakeModes();
  return modes;
}

Result<Mode> FindMode(const std::string& name) {
  std::string known;
  for (const Mode& mode : Modes()) {
    if (mode.name == name) return mode;
    if (mode.name + "-watched" == name && !mode.external)
      return Mode{.name = name, .make = mode.make, .watched = true, .one_writer = mode.one_writer};
    known += (known.empty() ? "" : ", ") + mode.name;
  }
  return InvalidArgument("mode \"" + name + "\" is unknown; use one of " + known);
}

}  // namespace assent::bench
