// assent-outcomes: a group of three coordinators decides a million transactions while its nodes are
// killed and stopped, and is asked again for a sample of them. Exit code 1: an outcome changed, or
// a node uses more memory or disk than it may.
#include <csignal>
#include <cstdio>

#include "base/config/options.h"
#include "tests/soak/outcomes.h"

int main(int argc, char** argv) {
  assent::soak::OutcomesOptions options;
  options.progress = true;
  uint64_t memory_mib = options.memory_bytes_max >> 20;
  uint64_t disk_mib = options.disk_bytes_max >> 20;
  assent::OptionSet set("assent-outcomes",
                        "lets three coordinators decide very many transactions, and asks again",
                        assent::ProgramKind::kTool);
  set.Add("count", &options.count, "Commits").Between(100, 100'000'000);
  set.Add("clients", &options.clients, "Transactions under way").Between(1, 1000);
  set.Add("troubles", &options.troubles, "Kills and stops of nodes").Between(0, 1000);
  set.Add("memory_mib", &memory_mib, "Bound of each node");
  set.Add("disk_mib", &disk_mib, "Bound of each node");
  set.Add("tls", &options.tls, "Mutual TLS at every port");
  if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
  options.memory_bytes_max = memory_mib << 20;
  options.disk_bytes_max = disk_mib << 20;
  std::signal(SIGPIPE, SIG_IGN);
  auto report = assent::soak::RunOutcomes(options);
  if (!report.ok()) {
    std::fprintf(stderr, "outcomes: %s\n", report.status().ToString().c_str());
    return 1;
  }
  for (const std::string& problem : report->problems) {
    std::fprintf(stderr, "outcomes: %s\n", problem.c_str());
  }
  std::printf("outcomes: %s %s\n", report->ok() ? "ok" : "failed", report->ToString().c_str());
  return report->ok() ? 0 : 1;
}
