// assent-wire-bench: the cost of one Begin, one Commit, one round trip of an agent's link, and of a
// whole transaction, in latency and in processor time of either end. Several builds of assentd can
// be measured in alternation, so that machine load affects them equally.

#include <csignal>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "base/config/options.h"
#include "tests/bench/measurement/median.h"
#include "tests/bench/measurement/paired_ratio.h"
#include "tests/bench/network/wire.h"

namespace assent::bench {
namespace {

struct Arguments {
  uint64_t keys = 0;
  std::vector<WireOp> ops = {WireOp::kBegin, WireOp::kCommit, WireOp::kLink,
                             WireOp::kWhole, WireOp::kOwn,    WireOp::kBare};
  std::vector<int> concurrencies = {1, 8, 32};
  std::vector<std::string> bin_dirs = {""};
  int nodes = 1;
  std::vector<int> groups = {1};
  int milliseconds = 500;
  int rounds = 5;
};

int Fail(const std::string& what) {
  std::fprintf(stderr, "assent-wire-bench: %s\n", what.c_str());
  return 1;
}

double RateOf(const WireCost& cost) {
  return static_cast<double>(cost.calls) * 1e9 / static_cast<double>(cost.wall.count());
}

// Prints medians over the rounds, in microseconds per call.
void Print(const std::string& side, const std::vector<WireCost>& costs) {
  auto median = [&](auto&& of) {
    std::vector<double> values;
    for (const WireCost& cost : costs) values.push_back(of(cost));
    return Median(std::move(values));
  };
  auto per_call = [](std::chrono::nanoseconds time, const WireCost& cost) {
    return static_cast<double>(time.count()) / 1e3 / static_cast<double>(cost.calls);
  };
  std::printf(
      "%-7s c%-3d %8.0f/s  p50 %6.0f  p99 %6.0f  cpu us: server %6.2f own %6.2f both %6.2f  "
      "waits: server %5.2f own %5.2f  %s\n",
      NameOf(costs[0].op).c_str(), costs[0].concurrency, median(RateOf),
      median([](const WireCost& c) { return c.latency.Quantile(0.5).count(); }),
      median([](const WireCost& c) { return c.latency.Quantile(0.99).count(); }),
      median([&](const WireCost& c) { return per_call(c.server_cpu, c); }),
      median([&](const WireCost& c) { return per_call(c.own_cpu, c); }),
      median([&](const WireCost& c) { return per_call(c.server_cpu + c.own_cpu, c); }),
      median([](const WireCost& c) { return static_cast<double>(c.server_waits) / c.calls; }),
      median([](const WireCost& c) { return static_cast<double>(c.own_waits) / c.calls; }),
      side.c_str());
  if (costs[0].op == WireOp::kKeyed) {
    Histogram all;
    for (const WireCost& cost : costs) all.Merge(cost.latency);
    std::printf("  server memory: %zu MiB, peak %zu MiB; slowest commit: %.0f ms\n",
                costs.back().server_bytes >> 20, costs.back().server_peak_bytes >> 20,
                static_cast<double>(all.Quantile(1).count()) / 1000);
  }
  if (costs[0].led.size() < 2) return;
  std::printf("  led by node:");
  const double share = 100 / median([](const WireCost& c) { return static_cast<double>(c.calls); });
  for (size_t node = 0; node < costs[0].led.size(); ++node) {
    std::printf(" %.0f %%", share * median([&](const WireCost& c) { return c.led[node]; }));
  }
  std::printf("\n");
}

void PrintRatio(const std::vector<WireCost>& costs, const std::vector<WireCost>& of_first) {
  std::vector<double> ratios;
  for (size_t round = 0; round < costs.size(); ++round) {
    ratios.push_back(RateOf(costs[round]) / RateOf(of_first[round]));
  }
  const PairedRatio ratio = Summarize(std::move(ratios));
  std::printf("  rate over the first: %.2f", ratio.median);
  if (ratio.interval) {
    std::printf(" (%.2f to %.2f at 95 %% confidence)", ratio.interval->first,
                ratio.interval->second);
  }
  std::printf("\n");
}

std::vector<WireSide> SidesOf(const Arguments& arguments) {
  std::vector<WireSide> sides;
  for (const std::string& bin_dir : arguments.bin_dirs) {
    for (int groups : arguments.groups) {
      sides.push_back(
          {.bin_dir = bin_dir, .nodes = arguments.nodes, .groups = groups, .keys = arguments.keys});
    }
  }
  return sides;
}

std::string NameOf(const WireSide& side) {
  std::string name = side.bin_dir;
  if (side.nodes > 1) {
    name += (name.empty() ? "" : ", ") + std::to_string(side.nodes) +
            " nodes, groups: " + std::to_string(side.groups);
  }
  return name;
}

int Run(const Arguments& arguments) {
  const std::vector<WireSide> wanted = SidesOf(arguments);
  std::vector<std::unique_ptr<WireBench>> sides;
  for (const WireSide& one : wanted) {
    auto side = WireBench::Start(one);
    if (!side.ok()) return Fail(side.status().message());
    sides.push_back(*std::move(side));
  }
  for (WireOp op : arguments.ops) {
    for (int concurrency : arguments.concurrencies) {
      std::vector<std::vector<WireCost>> costs(sides.size());
      for (int round = 0; round < arguments.rounds; ++round) {
        for (size_t turn = 0; turn < sides.size(); ++turn) {
          const size_t i = (static_cast<size_t>(round) + turn) % sides.size();
          auto cost =
              sides[i]->Measure(op, concurrency, std::chrono::milliseconds(arguments.milliseconds));
          if (!cost.ok()) return Fail(cost.status().ToString());
          costs[i].push_back(*std::move(cost));
        }
      }
      for (size_t i = 0; i < sides.size(); ++i) {
        Print(NameOf(wanted[i]), costs[i]);
        if (i > 0) PrintRatio(costs[i], costs[0]);
      }
      std::fflush(stdout);
    }
  }
  return 0;
}

}  // namespace
}  // namespace assent::bench

int main(int argc, char** argv) {
  using namespace assent;
  using assent::bench::WireOp;
  assent::bench::Arguments arguments;
  const std::map<std::string, WireOp> names = {
      {"begin", WireOp::kBegin}, {"commit", WireOp::kCommit}, {"link", WireOp::kLink},
      {"whole", WireOp::kWhole}, {"own", WireOp::kOwn},       {"bare", WireOp::kBare},
      {"lock", WireOp::kLock},   {"keyed", WireOp::kKeyed}};
  std::vector<std::string> ops;
  OptionSet set("assent-wire-bench", "measures client calls and the agent link, without databases",
                ProgramKind::kTool);
  set.Add("op", &ops,
          "begin, commit, link, whole, own, bare, lock, keyed; default: all but the last two");
  set.Add("concurrency", &arguments.concurrencies, "Concurrent calls").Between(1, 1000);
  set.Add("side", &arguments.bin_dirs,
          "Directories that each contain an assentd, measured alternately; default: this build");
  set.Add("nodes", &arguments.nodes, "Number of nodes").Between(1, 9);
  set.Add("groups", &arguments.groups, "Number of groups; several values are measured alternately")
      .Between(1, 64);
  set.Add("keys", &arguments.keys, "Idempotency keys that a single node has at the start")
      .Between(0, 20'000'000);
  set.Add("ms", &arguments.milliseconds, "Duration of one measurement").Between(10, 60'000);
  set.Add("rounds", &arguments.rounds, "Rounds; the median is reported").Between(1, 1000);
  set.AddCheck([&]() -> std::vector<std::string> {
    if (!ops.empty()) arguments.ops.clear();
    for (const std::string& op : ops) {
      if (!names.contains(op))
        return {"--op " + op + ": choose among begin, commit, link, whole, own, bare, lock, keyed"};
      arguments.ops.push_back(names.at(op));
    }
    return {};
  });
  if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
  std::signal(SIGPIPE, SIG_IGN);
  return assent::bench::Run(arguments);
}
