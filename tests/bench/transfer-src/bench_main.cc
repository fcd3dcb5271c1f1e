// assent-bench: compares a distributed transaction with the same work committed without Assent. It
// starts private databases, a coordinator and two agents; see tests/bench/transfer.

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/config/options.h"
#include "tests/bench/measurement/median.h"
#include "tests/bench/network/distance.h"
#include "tests/bench/transfer-src/plot.h"
#include "tests/bench/transfer-src/recovery.h"
#include "tests/bench/transfer-src/report.h"

namespace assent::bench {
namespace {

struct Arguments {
  std::vector<std::string> modes;
  std::vector<int> concurrencies = {1, 8, 32};
  int seconds = 5;
  int rounds = 3;
  int coordinators = 1;
  int branches = 2;
  bool mysql = false;
  int warmup = 0;
  std::string delay_ms = "0";
  std::string ack = "applied";
  std::string against;
  std::string against_runners;
  std::string json;
  std::string svg;
  bool cpu = false;
  bool calls = false;
};

int Fail(const std::string& what) {
  std::fprintf(stderr, "assent-bench: %s\n", what.c_str());
  return 1;
}

double LoadAverage() {
  double load[1] = {0};
  return getloadavg(load, 1) == 1 ? load[0] : 0;
}

void PrintFigures(const char* what, const std::string& table) {
  if (!table.empty()) std::printf("\n%s:\n%s", what, table.c_str());
}

// Does nothing if `name` is empty.
bool Write(const std::string& name, const std::string& text) {
  if (name.empty()) return true;
  std::ofstream file(name);
  file << text;
  file.close();
  if (!file) Fail("cannot write " + name);
  return static_cast<bool>(file);
}

int Transfer(const Arguments& arguments) {
  TransferOptions options;
  if (arguments.mysql && arguments.modes.empty()) return Fail("--mysql needs --mode");
  if (arguments.against.empty() && !arguments.against_runners.empty())
    return Fail("--against-runners needs --against");
  for (const Mode& mode : Modes()) {
    if (!arguments.modes.empty() || mode.external) continue;
    if (!mode.services || arguments.branches == 2) options.modes.push_back(mode);
  }
  for (const std::string& name : arguments.modes) {
    auto mode = FindMode(name);
    if (!mode.ok()) {
      Fail(mode.status().message());
      return 2;
    }
    options.modes.push_back(*std::move(mode));
  }
  options.concurrencies = arguments.concurrencies;
  options.length = std::chrono::seconds(arguments.seconds);
  options.against = arguments.against;
  options.against_runners = arguments.against_runners;
  options.rounds = arguments.rounds;
  options.house.coordinators = arguments.coordinators;
  options.house.mysql = arguments.mysql;
  options.runner_warmup = std::chrono::seconds(arguments.warmup);
  options.house.branches = arguments.branches;
  if (arguments.ack == "decided") options.house.ack = client::Acknowledgement::kDecided;

  options.delay = ParseDelay(arguments.delay_ms).value_or(std::chrono::microseconds(0));
  std::unique_ptr<Distance> distance;
  if (options.delay.count() > 0) {
    auto put = Distance::Put(options.delay);
    if (!put.ok()) return Fail("--delay-ms: " + put.status().message());
    distance = *std::move(put);
    auto round_trip = MeasureRoundTrip();
    if (!round_trip.ok()) return Fail(round_trip.status().message());
    std::fprintf(stderr, "Round-trip time: %.2f ms.\n",
                 static_cast<double>(round_trip->count()) / 1000);
  }

  std::fprintf(stderr, "%u CPUs, initial load %.1f; starting the test cluster ...\n",
               std::thread::hardware_concurrency(), LoadAverage());
  auto measured = RunTransfer(options, [](const Measurement& m) {
    std::fprintf(stderr, "round %d  c%-3d %-15s %8.0f transfers/s\n", m.round, m.concurrency,
                 m.mode.c_str(), m.per_second);
  });
  if (!measured.ok()) return Fail(measured.status().message());
  const std::vector<Line> lines = Summarize(*measured);
  std::printf("%s", Table(lines).c_str());
  PrintFigures("Throughput relative to the other build", FiguresTable(lines, &Line::against, ""));
  PrintFigures("Throughput in percent of other modes", FiguresTable(lines, &Line::baselines, ""));
  PrintFigures("Per transfer", FiguresTable(lines, &Line::counts, ""));
  if (arguments.calls) {
    PrintFigures("Calls, p50 ms", FiguresTable(lines, &Line::calls, ""));
  }
  if (arguments.cpu) {
    PrintFigures("CPU time, us per transfer", FiguresTable(lines, &Line::cpu, "all"));
  }
  const bool written = Write(arguments.json, Json(options, lines, *measured)) &&
                       Write(arguments.svg, Plot(lines, Conditions(options)));
  return written ? 0 : 1;
}

int Lists(const RecoveryOptions& options) {
  auto pages = MeasureLists(options);
  if (!pages.ok()) return Fail(pages.status().message());
  std::printf("| in doubt | pages | median, ms | slowest, ms |\n");
  std::printf("| -------: | ----: | ---------: | ----------: |\n");
  std::printf("| %8d | %5zu | %10.0f | %11.0f |\n", options.transactions, pages->size(),
              Median(*pages), *std::max_element(pages->begin(), pages->end()));
  return 0;
}

void PrintBeside(const std::vector<Recovered>& all) {
  std::printf("| database   |  idle, ms | during, ms | ratio | slowest, ms | first after, s |\n");
  std::printf("| :--------- | --------: | ---------: | ----: | ----------: | -------------: |\n");
  for (const Recovered& one : all) {
    std::printf("| %-10s | %9.2f | %10.2f | %5.2f | %11.1f | %14.2f |\n", one.database.c_str(),
                one.usual_ms, one.beside_ms, one.beside_ms / one.usual_ms, one.slowest_ms,
                one.first_new.count());
  }
}

void PrintRates(const std::vector<Recovered>& all) {
  std::printf(
      "| database   | start, s | all, s | branches/s | raw SQL, s | branches/s | ratio |\n");
  std::printf(
      "| :--------- | -------: | -----: | ---------: | ---------: | ---------: | ----: |\n");
  for (const Recovered& one : all) {
    std::printf("| %-10s | %8.2f | %6.2f | %10.0f | %10.2f | %10.0f | %5.2f |\n",
                one.database.c_str(), one.until_first.count(), one.by_agent.count(), one.rate,
                one.by_hand.count(), one.rate_by_hand, one.rate / one.rate_by_hand);
  }
}

int Recovery(const RecoveryOptions& options) {
  if (options.lists) return Lists(options);
  std::vector<Recovered> all;
  std::map<std::string, std::vector<double>> ratios;
  for (int round = 1; round <= options.rounds; ++round) {
    std::fprintf(stderr, "round %d of %d\n", round, options.rounds);
    auto measured = MeasureRecovery(options);
    if (!measured.ok()) return Fail(measured.status().message());
    for (const Recovered& one : *measured) {
      all.push_back(one);
      ratios[one.database].push_back(options.beside ? one.beside_ms / one.usual_ms
                                                    : one.rate / one.rate_by_hand);
    }
  }
  (options.beside ? PrintBeside : PrintRates)(all);
  for (const auto& [database, each] : ratios) {
    std::printf("%s: median %.2f\n", database.c_str(), Median(each));
  }
  return 0;
}

}  // namespace
}  // namespace assent::bench

int main(int argc, char** argv) {
  using namespace assent;
  assent::bench::Arguments arguments;
  OptionSet set("assent-bench", "compares Assent with two-phase commit in raw SQL",
                ProgramKind::kTool);
  OptionSet& transfer = set.AddCommand(
      "transfer", "One UPDATE and one INSERT in PostgreSQL and in MariaDB, committed atomically");
  transfer.Add("mode", &arguments.modes,
               "raw-overlapped, raw-logged, raw-checked, app-held, "
               "agent-held, three-phase, and the others of docs/reference/benchmarks.md. The "
               "suffix \"-watched\" adds a metrics scrape per second and an open console. Modes "
               "run alternately. Default: those written in C++");
  transfer.Add("concurrency", &arguments.concurrencies, "Number of concurrent clients")
      .Between(1, 60);
  transfer.Add("seconds", &arguments.seconds, "Duration of one measurement").Between(1, 3600);
  transfer.Add("rounds", &arguments.rounds, "Rounds; the median is reported").Between(1, 100);
  transfer.Add("mysql", &arguments.mysql, "Use MySQL 9 in place of MariaDB");
  transfer
      .Add("warmup", &arguments.warmup,
           "Seconds for which a mode of another language runs first. Default: until its JIT "
           "compiler is idle")
      .Between(0, 3600);
  transfer.Add("coordinators", &arguments.coordinators, "Number of coordinator nodes")
      .Between(1, 5);
  transfer
      .Add("branches", &arguments.branches,
           "Databases per transfer: one MariaDB, the rest PostgreSQL")
      .Between(2, 5);
  transfer.Add("delay_ms", &arguments.delay_ms,
               "One-way network delay between programs, such as 0.5");
  transfer.AddCheck([&arguments]() -> std::vector<std::string> {
    if (assent::bench::ParseDelay(arguments.delay_ms)) return {};
    return {"--delay-ms \"" + arguments.delay_ms +
            "\" is invalid: must be 0 to 1000 milliseconds, such as 0.5"};
  });
  transfer.Add("ack", &arguments.ack, "When Commit returns").OneOf({"applied", "decided"});
  transfer.Add("against", &arguments.against,
               "Also measure the assentd and assent-agent in this folder, and compare");
  transfer.Add("against_runners", &arguments.against_runners,
               "With --against: the runners of that build, for the modes LANGUAGE-assent");
  transfer.Add("cpu", &arguments.cpu, "Also print each program's CPU time");
  transfer.Add("calls", &arguments.calls, "Also print the latency of each call");
  transfer.Add("json", &arguments.json, "Also write the results to this file");
  transfer.Add("svg", &arguments.svg, "Also write a throughput chart to this file");
  assent::bench::RecoveryOptions in_doubt;
  OptionSet& recovery = set.AddCommand(
      "recovery", "Recovery of in-doubt branches after an agent restart, compared with raw SQL");
  recovery
      .Add("transactions", &in_doubt.transactions,
           "Committed transactions to recover, with a branch in each database")
      .Between(1, 100'000);
  recovery.Add("rounds", &in_doubt.rounds, "Rounds, each on new databases").Between(1, 100);
  recovery.Add("beside", &in_doubt.beside,
               "Measure the latency of new transactions during recovery");
  recovery.Add("lists", &in_doubt.lists,
               "Measure the latency of each page of `assentctl in-doubt list` before recovery");
  recovery.Add("sessions", &in_doubt.sessions, "Recovery sessions per database").Between(1, 16);
  std::string command;
  if (std::optional<int> exit_code = set.ParseMain(argc, argv, &command)) return *exit_code;
  std::signal(SIGPIPE, SIG_IGN);
  if (command == "recovery") return assent::bench::Recovery(in_doubt);
  return assent::bench::Transfer(arguments);
}
