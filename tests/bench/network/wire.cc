#include "tests/bench/network/wire.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <thread>
#include <utility>

#include "base/ids.h"
#include "client/assent.h"
#include "tests/bench/network/stored_keys.h"
#include "tests/bench/network/wire_agent.h"
#include "tests/bench/workers/bare_log.h"
#include "tests/support/cluster/assent_processes.h"
#include "tests/support/process/memory_in_use.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using std::chrono::steady_clock;

// The number of transactions begun before they are committed; below live_transactions_max.
constexpr int kLiveAtOnce = 4000;

nanoseconds CpuOf(pid_t pid) {
  clockid_t clock;
  timespec used{};
  if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) return {};
  return std::chrono::seconds(used.tv_sec) + nanoseconds(used.tv_nsec);
}

uint64_t OwnWaits() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<uint64_t>(usage.ru_nvcsw);
}

// Sums over the process's threads. Exited threads are missed, but none exits during a measurement.
uint64_t WaitsOf(pid_t pid) {
  uint64_t waits = 0;
  std::error_code error;
  const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& task : std::filesystem::directory_iterator(tasks, error)) {
    std::ifstream status(task.path() / "status");
    for (std::string line; std::getline(status, line);) {
      constexpr std::string_view kField = "voluntary_ctxt_switches:";
      if (line.starts_with(kField)) {
        waits += std::strtoull(line.c_str() + kField.size(), nullptr, 10);
      }
    }
  }
  return waits;
}

// The resource usage of both ends from construction to Stop.
class Meter {
 public:
  using Servers = std::vector<std::unique_ptr<test_support::AssentdProcess>>;
  explicit Meter(const Servers& servers)
      : servers_(servers),
        server_waits_(ServerWaits()),
        own_waits_(OwnWaits()),
        server_cpu_(ServerCpu()),
        own_cpu_(CpuOf(0)),
        from_(steady_clock::now()) {}

  void AddTo(WireCost* cost) const {
    cost->wall += steady_clock::now() - from_;
    cost->own_cpu += CpuOf(0) - own_cpu_;
    cost->server_cpu += ServerCpu() - server_cpu_;
    cost->server_bytes = test_support::MemoryInUse(servers_.front()->pid());
    cost->server_peak_bytes = test_support::MemoryPeak(servers_.front()->pid());
    cost->own_waits += OwnWaits() - own_waits_;
    cost->server_waits += ServerWaits() - server_waits_;
  }

 private:
  uint64_t ServerWaits() const {
    uint64_t waits = 0;
    for (const auto& server : servers_) waits += WaitsOf(server->pid());
    return waits;
  }
  nanoseconds ServerCpu() const {
    nanoseconds used{};
    for (const auto& server : servers_) used += CpuOf(server->pid());
    return used;
  }

  const Servers& servers_;
  const uint64_t server_waits_;
  const uint64_t own_waits_;
  const nanoseconds server_cpu_;
  const nanoseconds own_cpu_;
  const steady_clock::time_point from_;
};

struct Hand {
  Histogram latency;
  uint64_t calls = 0;
  Status status;
  std::vector<client::Transaction> begun;
  std::vector<client::PlannedBranch> branches;
  std::map<uint32_t, uint64_t> by_group;  // Whole transactions.
};

// Answers each statement as PostgreSQL answers the one before PREPARE: with the mark that its first
// statement has set, and a transaction id.
client::AppSession SessionWithoutServer(uint64_t connection_id) {
  const auto told = std::make_shared<std::string>();
  const auto start = [told](const std::string& sql) {
    if (!told->empty()) return;
    const size_t end = sql.rfind('\'');
    const size_t begin = sql.rfind('\'', end - 1) + 1;
    *told = sql.substr(begin, end - begin) + " 1";
  };
  return {connection_id, start, [told] { return *told; }};
}

// Runs `work` in one thread for each of `hands`. Returns the first error, if any.
Status InThreads(std::vector<Hand>& hands, const std::function<Status(Hand&)>& work) {
  std::vector<std::thread> threads;
  threads.reserve(hands.size());
  for (Hand& hand : hands) threads.emplace_back([&] { hand.status = work(hand); });
  for (std::thread& thread : threads) thread.join();
  for (const Hand& hand : hands) {
    if (!hand.status.ok()) return hand.status;
  }
  return Ok();
}

template <typename Call>
auto Timed(Hand& hand, const Call& call) {
  const auto from = steady_clock::now();
  auto result = call();
  hand.latency.Add(steady_clock::now() - from);
  ++hand.calls;
  return result;
}

void Collect(std::vector<Hand>& hands, WireCost* cost) {
  for (Hand& hand : hands) {
    cost->calls += std::exchange(hand.calls, 0);
    cost->latency.Merge(std::exchange(hand.latency, {}));
  }
}

class WireBenchImpl final : public WireBench {
 public:
  WireBenchImpl(std::unique_ptr<test_support::TempDir> dir, Meter::Servers servers, uint32_t groups,
                client::Client client)
      : dir_(std::move(dir)),
        servers_(std::move(servers)),
        groups_(groups),
        client_(std::move(client)) {}

  Result<WireCost> Measure(WireOp op, int concurrency, milliseconds length) override {
    WireCost cost{.op = op, .concurrency = concurrency};
    Status status;
    switch (op) {
      case WireOp::kBegin:
      case WireOp::kCommit:
        status = Calls(op, length, &cost);
        break;
      case WireOp::kLink:
        status = Link(length, &cost);
        break;
      case WireOp::kWhole:
        status = Transactions(&WireBenchImpl::CommitRegistered, length, &cost);
        break;
      case WireOp::kKeyed:
      case WireOp::kOwn:
        keyed_ = op == WireOp::kKeyed;
        status = Own(length, &cost);
        break;
      case WireOp::kBare:
        status = Bare(length, &cost);
        break;
      case WireOp::kLock:
        status = Lock(length, &cost);
        break;
    }
    if (!status.ok()) return status;
    return cost;
  }

 private:
  Status Calls(WireOp op, milliseconds length, WireCost* cost);
  Status Link(milliseconds length, WireCost* cost);
  // Runs one transaction and returns its gtrid.
  using Commit = Result<std::string> (WireBenchImpl::*)(Hand& hand);
  Status Transactions(Commit commit, milliseconds length, WireCost* cost);
  Result<std::string> CommitRegistered(Hand& hand);
  Result<std::string> CommitOwn(Hand& hand);
  Status Own(milliseconds length, WireCost* cost);
  Status Bare(milliseconds length, WireCost* cost);
  Status Lock(milliseconds length, WireCost* cost);
  Status NeedAgent();
  // Whether all groups have leaders, and the nodes' leader counts differ by at most one.
  bool AreSpread();

  const std::unique_ptr<test_support::TempDir> dir_;
  const Meter::Servers servers_;
  const uint32_t groups_;
  client::Client client_;
  std::unique_ptr<WireAgent> agent_;
  std::unique_ptr<BareLog> bare_log_;
  std::atomic<uint64_t> sessions_ = 0;
  std::atomic<uint64_t> keys_ = 0;
  bool keyed_ = false;
};

Status WireBenchImpl::Calls(WireOp op, milliseconds length, WireCost* cost) {
  std::vector<Hand> hands(static_cast<size_t>(cost->concurrency));
  const int each = kLiveAtOnce / cost->concurrency;
  while (cost->wall < length) {
    WireCost begin;
    WireCost commit;
    Meter beginning(servers_);
    Status status = InThreads(hands, [&](Hand& hand) -> Status {
      for (int i = 0; i < each; ++i) {
        auto begun = Timed(hand, [&] { return client_.Begin(); });
        if (!begun.ok()) return begun.status();
        hand.begun.push_back(*std::move(begun));
      }
      return Ok();
    });
    beginning.AddTo(op == WireOp::kBegin ? cost : &begin);
    Collect(hands, op == WireOp::kBegin ? cost : &begin);
    if (!status.ok()) return status;
    Meter committing(servers_);
    status = InThreads(hands, [](Hand& hand) -> Status {
      for (client::Transaction& one : hand.begun) {
        const client::CommitResult result = Timed(hand, [&] { return one.Commit(); });
        if (result.outcome != client::Outcome::kCommitted) return Internal("a commit failed");
      }
      return Ok();
    });
    committing.AddTo(op == WireOp::kCommit ? cost : &commit);
    Collect(hands, op == WireOp::kCommit ? cost : &commit);
    if (!status.ok()) return status;
    for (Hand& hand : hands) hand.begun.clear();
  }
  return Ok();
}

Status WireBenchImpl::NeedAgent() {
  if (agent_) return Ok();
  std::vector<std::string> nodes;
  for (const auto& server : servers_) nodes.push_back(server->endpoint());
  agent_ = std::make_unique<WireAgent>(nodes, groups_);
  constexpr std::chrono::minutes kPatience{1};
  if (!agent_->WaitWelcomed(kPatience)) return Unavailable("the agent's handshake timed out");
  if (!test_support::WaitUntil(kPatience, [this] { return AreSpread(); })) {
    return Unavailable("the group leaders are not balanced across the nodes");
  }
  return Ok();
}

bool WireBenchImpl::AreSpread() {
  std::vector<size_t> leads(servers_.size());
  for (const std::optional<size_t>& leader : agent_->Leaders()) {
    if (!leader.has_value()) return false;
    ++leads[*leader];
  }
  const auto [fewest, most] = std::minmax_element(leads.begin(), leads.end());
  return *most <= *fewest + 1;
}

Status WireBenchImpl::Link(milliseconds length, WireCost* cost) {
  if (Status status = NeedAgent(); !status.ok()) return status;
  std::vector<client::Transaction> begun;
  std::vector<std::string> gtrids;
  for (int i = 0; i < cost->concurrency; ++i) {
    auto one = client_.Begin();
    if (!one.ok()) return one.status();
    gtrids.push_back(one->gtrid());
    begun.push_back(*std::move(one));
  }
  Meter meter(servers_);
  auto echo = agent_->EchoRegistrations(gtrids, length);
  meter.AddTo(cost);
  if (!echo.ok()) return echo.status();
  cost->calls = echo->answers;
  cost->latency = echo->latency;
  return Ok();
}

Result<std::string> WireBenchImpl::CommitRegistered(Hand& /*hand*/) {
  auto one = client_.Begin();
  if (!one.ok()) return one.status();
  for (int branch = 0; branch < 2; ++branch) {
    if (Status registered = agent_->Register(one->gtrid()); !registered.ok()) return registered;
  }
  if (!one->Commit().committed()) return Internal("a commit failed");
  return one->gtrid();
}

Result<std::string> WireBenchImpl::CommitOwn(Hand& hand) {
  while (hand.branches.size() < 2) {
    hand.branches.push_back({WireAgent::kResource, SessionWithoutServer(++sessions_)});
  }
  auto one = client_.Begin(
      {.client_key = keyed_ ? "order-" + std::to_string(++keys_) : "", .branches = hand.branches});
  if (!one.ok()) return one.status();
  if (!one->Commit().applied) return Internal("a commit failed");
  return one->gtrid();
}

Status WireBenchImpl::Transactions(Commit commit, milliseconds length, WireCost* cost) {
  if (Status status = NeedAgent(); !status.ok()) return status;
  std::vector<Hand> hands(static_cast<size_t>(cost->concurrency));
  Meter meter(servers_);
  const auto end = steady_clock::now() + length;
  Status status = InThreads(hands, [&](Hand& hand) -> Status {
    while (steady_clock::now() < end) {
      const Result<std::string> gtrid = Timed(hand, [&] { return (this->*commit)(hand); });
      if (!gtrid.ok()) return gtrid.status();
      ++hand.by_group[ParseGtrid(*gtrid)->group];
    }
    return Ok();
  });
  meter.AddTo(cost);
  Collect(hands, cost);
  const std::vector<std::optional<size_t>> leaders = agent_->Leaders();
  cost->led.resize(servers_.size());
  for (const Hand& hand : hands) {
    for (const auto& [group, count] : hand.by_group) {
      if (leaders.at(group).has_value()) cost->led[*leaders[group]] += count;
    }
  }
  return status;
}

Status WireBenchImpl::Own(milliseconds length, WireCost* cost) {
  if (Status status = NeedAgent(); !status.ok()) return status;
  const uint64_t first_votes = agent_->votes() + 2 * static_cast<uint64_t>(cost->concurrency);
  if (Status status = Transactions(&WireBenchImpl::CommitOwn, length, cost); !status.ok()) {
    return status;
  }
  return agent_->votes() <= first_votes ? Ok() : Internal("sessions did not vote for themselves");
}

Status WireBenchImpl::Bare(milliseconds length, WireCost* cost) {
  if (!bare_log_) {
    auto log = BareLog::Start(dir_->File("bare.log"), static_cast<int>(servers_.size()));
    if (!log.ok()) return log.status();
    bare_log_ = *std::move(log);
  }
  std::vector<Hand> hands(static_cast<size_t>(cost->concurrency));
  const Meter meter(servers_);
  const auto end = steady_clock::now() + length;
  Status status = InThreads(hands, [&](Hand& hand) -> Status {
    const auto log = bare_log_->Connect();
    const auto echo = bare_log_->ConnectEcho();
    Status done = log.ok() ? echo.status() : log.status();
    while (done.ok() && steady_clock::now() < end) {
      done = Timed(hand, [&] {
        // Begin needs no round trip: two registrations, and Commit.
        for (int branch = 0; branch < 2; ++branch) {
          Status answered = BareLog::Call(*echo, BareLog::Ask::kEcho);
          if (!answered.ok()) return answered;
        }
        return BareLog::Call(*log, BareLog::Ask::kCommit);
      });
    }
    return done;
  });
  meter.AddTo(cost);
  Collect(hands, cost);
  return status;
}

Status WireBenchImpl::Lock(milliseconds length, WireCost* cost) {
  std::vector<Hand> hands(static_cast<size_t>(cost->concurrency));
  Meter meter(servers_);
  const auto end = steady_clock::now() + length;
  Status status = InThreads(hands, [&](Hand& hand) -> Status {
    const std::string name = "bench-" + std::to_string(&hand - hands.data());
    while (steady_clock::now() < end) {
      Status done = Timed(hand, [&]() -> Status {
        auto lock = client_.Lock(name);
        return lock.ok() ? lock->Release() : lock.status();
      });
      if (!done.ok()) return done;
    }
    return Ok();
  });
  meter.AddTo(cost);
  Collect(hands, cost);
  return status;
}

}  // namespace

std::string NameOf(WireOp op) {
  switch (op) {
    case WireOp::kBegin:
      return "begin";
    case WireOp::kCommit:
      return "commit";
    case WireOp::kLink:
      return "link";
    case WireOp::kWhole:
      return "whole";
    case WireOp::kOwn:
      return "own";
    case WireOp::kKeyed:
      return "keyed";
    case WireOp::kBare:
      return "bare";
    case WireOp::kLock:
      return "lock";
  }
  return "";
}

Result<std::unique_ptr<WireBench>> WireBench::Start(const WireSide& side) {
  auto dir = std::make_unique<test_support::TempDir>();
  test_support::AssentdOptions options;
  options.bin_dir = side.bin_dir;
  options.settings["log_level"] = test_support::TomlString("warning");
  if (side.bin_dir.empty()) options.settings["locks"] = "true";  // Other builds may predate it.
  if (side.groups > 1) options.settings["groups"] = std::to_string(side.groups);
  Meter::Servers servers;
  if (side.nodes == 1) {
    auto server = test_support::AssentdProcess::Create(*dir, options);
    if (!server.ok()) return server.status();
    servers.push_back(*std::move(server));
    const Status stored =
        side.keys == 0 ? Ok() : RestoreWithKeys(*servers[0], options.cluster, side.keys);
    if (!stored.ok()) return stored;
  } else {
    auto group = test_support::AssentdProcess::CreateGroup(*dir, options, side.nodes);
    if (!group.ok()) return group.status();
    servers = *std::move(group);
  }
  client::ClientOptions client_options;
  client_options.begin_retry_for = test_support::kHangTimeout;
  for (const auto& server : servers) {
    // The server logs its readiness at level info.
    if (Status status = server->Launch(); !status.ok()) return status;
    client_options.endpoints.push_back(server->endpoint());
  }
  auto client = client::Client::Connect(client_options);
  if (!client.ok()) return client.status();
  auto first = client->Begin();
  if (!first.ok()) return first.status();
  (void)first->Rollback();
  return std::unique_ptr<WireBench>(new WireBenchImpl(
      std::move(dir), std::move(servers), static_cast<uint32_t>(side.groups), *std::move(client)));
}

}  // namespace assent::bench
