// Medians over the rounds of the log benchmark, as a table and as JSON.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/bench/log-src/load.h"

namespace assent::bench {

// The measured systems, in table order.
enum class System {
  kDisk,
  kOursOne,
  kOursOneDriver,
  kOursThree,
  kOursThreeSocket,
  kEtcdOne,
  kEtcdThree,
  kEtcdThreeAtOnce,  // One put carries all entries in flight.
  kOursOnEtcdThree,
};
std::string NameOf(System system);

// One measurement.
struct LogSample {
  int round = 0;
  System system = System::kDisk;
  size_t in_flight = 1;
  Rates rates;
};

// The results of one system at one number of entries in flight. Each figure is a separate median.
struct LogLine {
  System system = System::kDisk;
  size_t in_flight = 1;
  Rates rates;
};

// Sorted by entries in flight, then by system.
std::vector<LogLine> Summarize(const std::vector<LogSample>& samples);

// Returns these ratios by name:
// - one_node_1_inflight_over_disk (also with "_through_driver") and
//   three_nodes_N_inflight_over_etcd, of entries per second, and p99_N_inflight_over_etcd. They
//   also appear with "_through_socket" if Assent's entries came through a socket.
// - etcd_engine_N_inflight_over_puts: Assent's log on three etcd nodes over plain puts to them;
//   and ..._over_one_put, over a put that carries all N entries.
// Each is the median of the per-round ratios, so both sides ran under similar machine load. Ratios
// that were not measured are omitted.
std::map<std::string, double> Ratios(const std::vector<LogSample>& samples);

std::string LogTable(const std::vector<LogLine>& lines);

// The conditions of a run.
struct LogRun {
  double load_before = 0;  // The machine's load average.
  bool realtime = false;   // All processes ran with real-time priority.
};
// {"bench": "log", "results": [...], "ratios": {...}, "samples": [...]}
std::string LogJson(const LogRun& run, const std::vector<LogSample>& samples);

}  // namespace assent::bench
