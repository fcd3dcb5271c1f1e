#include "tests/bench/crew.h"

#include <unistd.h>

#include <atomic>
#include <thread>
#include <utility>

#include "tests/bench/isolation_workers.h"
#include "tests/bench/runner.h"

namespace assent::bench {
namespace {

using std::chrono::steady_clock;

// A thread's own until it is joined.
struct Hand {
  std::unique_ptr<Worker> worker;
  int64_t account = 0;
  bool until_decided = false;  // Its latency ends there.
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

MakeCrew ThreadsOf(MakeWorker make) {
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

Mode Compared(std::string name, MakeWorker make, std::vector<std::string> baselines) {
  return {.name = std::move(name), .make = ThreadsOf(make), .baselines = std::move(baselines)};
}

Mode OneWriter(std::string name, MakeWorker make, std::vector<std::string> baselines) {
  Mode mode = Compared(std::move(name), make, std::move(baselines));
  mode.one_writer = true;
  return mode;
}

Mode External(const std::string& name, std::vector<std::string> baselines = {}) {
  return {
      .name = name, .make = RunnerCrews(name), .baselines = std::move(baselines), .external = true};
}

Mode ExternalOneWriter(const std::string& name, std::vector<std::string> baselines = {}) {
  Mode mode = External(name, std::move(baselines));
  mode.one_writer = true;
  return mode;
}

}  // namespace

const std::vector<Mode>& Modes() {
  static const std::vector<Mode> modes = {
      {kReferenceMode, ThreadsOf(MakeRawOverlapped)},
      {"raw-seq", ThreadsOf(MakeRawSeq)},
      {"raw-logged", ThreadsOf(MakeRawLogged)},
      {"raw-checked", ThreadsOf(MakeRawChecked)},
      {"raw-relayed", ThreadsOf(MakeRawRelayed)},
      Compared("app-held", MakeAppHeld,
               {"raw-checked", "raw-guarded", kBitronix, kBitronixOverlapped}),
      Compared("agent-held", MakeAgentHeld, {"raw-relayed", kBitronix, kBitronixOverlapped}),
      {"three-phase", ThreadsOf(MakeThreePhase)},
      External(kBitronix),
      External(kBitronixOverlapped),
      Compared("raw-guarded", MakeRawGuarded, {"raw-checked", kBitronix, kBitronixOverlapped}),
      {"agent-late", ThreadsOf(MakeAgentLate)},
      OneWriter("raw-local", MakeRawLocal, {}),
      OneWriter("raw-one-phase", MakeRawOnePhase, {"raw-local", "one-writer"}),
      OneWriter("one-writer", MakeOneWriter, {"raw-local"}),
      OneWriter("one-phase", MakeOnePhase, {"raw-local", "raw-one-phase", "one-writer"}),
      {"local-serializable", ThreadsOf(MakeLocallySerializable)},
      Compared("serializable", MakeSerializable, {"local-serializable"}),
      {"hot-for-update", ThreadsOf(MakeHotForUpdate)},
      Compared("hot-serializable", MakeHotSerializable, {"hot-for-update"}),
      Compared("snapshots", MakeBesideSnapshots, {"agent-held"}),
      Compared("app-snapshots", MakeAppHeldBesideSnapshots, {"app-held"}),
      External("java-jta", {kBitronix, kBitronixOverlapped}),
      ExternalOneWriter("bitronix-one"),
      ExternalOneWriter("java-one", {"bitronix-one"}),
      External("python-xa"),
      External("python-bare", {"python-xa"}),
      External("python-own", {"python-xa", "python-bare"}),
      External("python-execute"),
      External("python-batch", {"python-execute"}),
      External("node-xa"),
      External("node-bare", {"node-xa"}),
      External("node-own", {"node-xa", "node-bare"}),
      External("node-execute"),
      External("node-batch", {"node-execute"}),
  };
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
