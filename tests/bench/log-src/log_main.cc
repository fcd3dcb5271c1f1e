// assent-log-bench: measures the replicated log, the raw disk and etcd in alternation; see
// tests/bench/log. The `node` command runs one of its child processes.

#include <sched.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/config/options.h"
#include "base/log/log.h"
#include "tests/bench/log-src/disk_load.h"
#include "tests/bench/log-src/log_group.h"
#include "tests/bench/log-src/log_node.h"
#include "tests/bench/log-src/log_report.h"
#include "tests/bench/log-src/log_soak.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {
namespace {

struct Arguments {
  std::vector<size_t> in_flight = {1, 8, 64, 512};
  int seconds = 2;
  int rounds = 5;
  std::string etcd;
  std::string engine = "raft";
  bool socket = true;
  bool realtime = false;
  std::string json;
};

int Fail(const std::string& what) {
  std::fprintf(stderr, "assent-log-bench: %s\n", what.c_str());
  return 1;
}

double LoadAverage() {
  double load[1] = {0};
  return getloadavg(load, 1) == 1 ? load[0] : 0;
}

// Enables real-time scheduling, which child processes inherit. Otherwise, on a busy machine, a
// thread that wakes up waits for the end of another program's time slice.
bool GoBeforeOthers() {
  sched_param parameters = {.sched_priority = 1};
  return sched_setscheduler(0, SCHED_RR, &parameters) == 0;
}

// A system to measure, and the function that loads it.
struct Contender {
  System system;
  std::function<Result<Rates>(const Load&)> load;
};

Result<std::vector<LogSample>> Measure(const Arguments& arguments,
                                       const std::vector<Contender>& contenders) {
  std::vector<LogSample> samples;
  for (int round = 1; round <= arguments.rounds; ++round) {
    for (size_t in_flight : arguments.in_flight) {
      // Rotate the order, so that no system always runs after the same one.
      for (size_t i = 0; i < contenders.size(); ++i) {
        const Contender& one = contenders[(i + static_cast<size_t>(round)) % contenders.size()];
        if (one.system == System::kDisk && in_flight != 1) continue;
        if (one.system == System::kEtcdThreeAtOnce && in_flight == 1) continue;  // As kEtcdThree.
        auto rates =
            one.load({.in_flight = in_flight, .length = std::chrono::seconds(arguments.seconds)});
        if (!rates.ok()) return rates.status();
        std::fprintf(stderr, "round %d  %3zu in flight  %-38s %8.0f entries/s  load %.1f\n", round,
                     in_flight, NameOf(one.system).c_str(), rates->per_second, LoadAverage());
        samples.push_back({round, one.system, in_flight, *rates});
      }
    }
  }
  return samples;
}

int Compare(const Arguments& arguments) {
  test_support::TempDir dir;
  std::vector<std::unique_ptr<LogGroup>> groups;
  std::vector<Contender> contenders = {
      {System::kDisk, [&dir](const Load& load) { return LoadDisk(dir.path(), load); }}};
  const auto keep = [&](Result<std::unique_ptr<LogGroup>> group) -> Result<LogGroup*> {
    if (!group.ok()) return group.status();
    groups.push_back(std::move(*group));
    return groups.back().get();
  };
  const auto place = [&](const char* name, size_t nodes) {
    (void)dir.MakeDir(name);
    return LogGroupOptions{.directory = dir.File(name), .nodes = nodes};
  };
  const auto start_etcd = [&](const char* name, size_t nodes) {
    return keep(LogGroup::StartEtcd(place(name, nodes), arguments.etcd));
  };
  const auto inside = [](LogGroup* group, Proposer proposer) {
    return [group, proposer](Load load) {
      load.proposer = proposer;
      return group->LoadInside(load);
    };
  };
  const auto socket = [](LogGroup* group) {
    return [group](const Load& load) { return group->LoadThroughSocket(load); };
  };
  const LogRun run = {LoadAverage(), arguments.realtime};
  std::fprintf(stderr, "%u CPUs, initial load %.1f\n", std::thread::hardware_concurrency(),
               run.load_before);
  if (arguments.realtime && !GoBeforeOthers()) {
    return Fail(std::string("--realtime: ") + strerror(errno));
  }
  if (arguments.engine == "etcd") {
    const auto etcd = start_etcd("e3", 3);
    if (!etcd.ok()) return Fail(etcd.status().message());
    // A separate cluster: etcd 3.4 transactions stay slower once many keys were put within 100 ms,
    // because each copies a buffer that has grown to that many keys.
    const auto below_ours = start_etcd("o3", 3);
    if (!below_ours.ok()) return Fail(below_ours.status().message());
    const auto ours = keep(LogGroup::StartOnEtcd(place("oe", 1), (*below_ours)->doors()));
    if (!ours.ok()) return Fail(ours.status().message());
    contenders.push_back({System::kEtcdThree, socket(*etcd)});
    contenders.push_back({System::kEtcdThreeAtOnce, [group = *etcd](Load load) {
                            load.entries_at_once = std::exchange(load.in_flight, 1);
                            return group->LoadThroughSocket(load);
                          }});
    contenders.push_back({System::kOursOnEtcdThree, inside(*ours, Proposer::kDriver)});
  } else {
    const auto one = keep(LogGroup::StartOurs(place("o1", 1)));
    if (!one.ok()) return Fail(one.status().message());
    contenders.push_back({System::kOursOne, inside(*one, Proposer::kLog)});
    contenders.push_back({System::kOursOneDriver, inside(*one, Proposer::kDriver)});
    const auto three = keep(LogGroup::StartOurs(place("o3", 3)));
    if (!three.ok()) return Fail(three.status().message());
    contenders.push_back({System::kOursThree, inside(*three, Proposer::kDriver)});
    if (arguments.socket) contenders.push_back({System::kOursThreeSocket, socket(*three)});
    if (!arguments.etcd.empty()) {
      const auto etcd_one = start_etcd("e1", 1);
      if (!etcd_one.ok()) return Fail(etcd_one.status().message());
      contenders.push_back({System::kEtcdOne, socket(*etcd_one)});
      const auto etcd_three = start_etcd("e3", 3);
      if (!etcd_three.ok()) return Fail(etcd_three.status().message());
      contenders.push_back({System::kEtcdThree, socket(*etcd_three)});
    }
  }
  const auto samples = Measure(arguments, contenders);
  if (!samples.ok()) return Fail(samples.status().message());
  std::printf("%s\n", LogTable(Summarize(*samples)).c_str());
  for (const auto& [name, ratio] : Ratios(*samples)) {
    std::printf("%-52s %7.2f\n", name.c_str(), ratio);
  }
  if (arguments.json.empty()) return 0;
  std::ofstream file(arguments.json);
  file << LogJson(run, *samples);
  file.close();
  return file ? 0 : Fail("cannot write " + arguments.json);
}

// Runs one node, as a child process of the benchmark.
int RunNode(int argc, char** argv) {
  LogNodeOptions node;
  OptionSet set("assent-log-bench node", "one node of the log", ProgramKind::kTool);
  set.Add("id", &node.id, "Node id");
  set.Add("directory", &node.directory, "Created at the first start").Required("/tmp/log");
  set.Add("door", &node.door, "HOST:PORT").Required("127.0.0.1:7400");
  set.Add("peers", &node.peers, "Member addresses").Required("127.0.0.1:7401");
  set.Add("etcd", &node.etcd, "Store the log in this etcd instead");
  set.Add("snapshot_after_bytes", &node.snapshot_after_bytes, "Log size between snapshots");
  if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
  return RunLogNode(node);
}

}  // namespace
}  // namespace assent::bench

int main(int argc, char** argv) {
  namespace bench = assent::bench;
  bench::Arguments arguments;
  std::signal(SIGPIPE, SIG_IGN);
  if (argc > 1 && std::string_view(argv[1]) == "node") return bench::RunNode(argc - 1, argv + 1);
  std::vector<int> in_flight(arguments.in_flight.begin(), arguments.in_flight.end());
  int soak_minutes = 0;
  bool no_socket = false;
  assent::OptionSet set("assent-log-bench",
                        "compares the replicated log with the raw disk and etcd",
                        assent::ProgramKind::kTool);
  set.Add("in_flight", &in_flight, "Entries in flight").Between(1, 4096);
  set.Add("seconds", &arguments.seconds, "Duration of one measurement").Between(1, 3600);
  set.Add("rounds", &arguments.rounds, "Rounds; the median is reported").Between(1, 100);
  set.Add("etcd", &arguments.etcd, "Path of the etcd binary; without it, etcd is skipped");
  set.Add("engine", &arguments.engine, "\"etcd\": compare Assent's log in etcd with plain puts")
      .OneOf({"raft", "etcd"});
  set.Add("no_socket", &no_socket, "Skip the measurement of Assent's log through gRPC");
  set.Add("realtime", &arguments.realtime,
          "Run the measured processes with real-time priority, for a busy machine");
  set.Add("json", &arguments.json, "Also write the results to this file");
  set.Add("soak", &soak_minutes,
          "Instead, load a three-node group with one node down for this many minutes, and check "
          "memory and disk use");
  if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
  arguments.in_flight.assign(in_flight.begin(), in_flight.end());
  arguments.socket = !no_socket;
  if (arguments.engine == "etcd" && arguments.etcd.empty()) {
    return bench::Fail(
        "--engine etcd: specify the etcd binary with --etcd, as tests/bench/log does");
  }
  if (soak_minutes > 0) return bench::SoakLog(std::chrono::minutes(soak_minutes));
  return bench::Compare(arguments);
}
