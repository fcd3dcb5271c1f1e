#include "tests/bench/measurement/processor_time.h"

#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <utility>
#include <vector>

#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {
namespace {

Result<Ticks> TicksOf(pid_t pid) {
  const std::string stat = test_support::ReadFile("/proc/" + std::to_string(pid) + "/stat");
  if (stat.empty()) return NotFound("process " + std::to_string(pid) + " has exited");
  return ParseStat(stat);
}

// PostgreSQL has a process for each session. One that exits after being listed but before being
// read is counted the next time, in its parent's total for terminated children.
Result<long> TicksOfTree(pid_t parent) {
  auto total = TicksOf(parent);
  if (!total.ok()) return total.status();
  long ticks = total->own + total->ended_children;
  for (pid_t child : test_support::ChildrenOf(parent)) {
    if (auto one = TicksOf(child); one.ok()) ticks += one->own;
  }
  return ticks;
}

}  // namespace

Result<Ticks> ParseStat(const std::string& stat) {
  // The second field is a name in parentheses, which may hold anything.
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return InvalidArgument("invalid /proc/PID/stat: " + stat);
  std::istringstream fields(stat.substr(name_end + 1));
  std::string skipped;
  for (int field = 3; field < 14; ++field) fields >> skipped;
  long user = 0, system = 0, children_user = 0, children_system = 0;
  if (!(fields >> user >> system >> children_user >> children_system)) {
    return InvalidArgument("invalid /proc/PID/stat: " + stat);
  }
  return Ticks{user + system, children_user + children_system};
}

std::chrono::milliseconds ReadCompilerTime(pid_t jvm) {
  long ticks = 0;
  std::error_code error;
  for (const auto& task :
       std::filesystem::directory_iterator("/proc/" + std::to_string(jvm) + "/task", error)) {
    const std::string stat = test_support::ReadFile(task.path() / "stat");
    if (stat.find(" CompilerThre") == std::string::npos) continue;
    if (auto one = ParseStat(stat); one.ok()) ticks += one->own;
  }
  return std::chrono::milliseconds(ticks * 1000 / sysconf(_SC_CLK_TCK));
}

Result<Figures> ReadProcessorTime(const House& house, pid_t client) {
  const test_support::Deployment& deployment = *house.deployment;
  std::vector<pid_t> coordinators;
  for (const auto& coordinator : deployment.coordinators())
    coordinators.push_back(coordinator->pid());
  std::vector<pid_t> postgres_agents = {deployment.postgres_agent().pid()};
  for (const auto& agent : house.more_agents) postgres_agents.push_back(agent->pid());

  const double us_per_tick = 1e6 / static_cast<double>(sysconf(_SC_CLK_TCK));
  Figures times;
  for (const auto& [name, pids] : std::vector<std::pair<std::string, std::vector<pid_t>>>{
           {"assentd", coordinators},
           {"client", {client}},
           {"agent-pg", postgres_agents},
           {"agent-my", {deployment.mariadb_agent().pid()}},
           {"mariadbd", {deployment.mariadb().pid()}}}) {
    long all = 0;
    for (pid_t pid : pids) {
      auto ticks = TicksOf(pid);
      if (!ticks.ok()) return ticks.status();
      all += ticks->own;
    }
    times.push_back({name, static_cast<double>(all) * us_per_tick});
  }
  auto postgres = TicksOfTree(deployment.postgres().pid());
  if (!postgres.ok()) return postgres.status();
  times.push_back({"postgres", static_cast<double>(*postgres) * us_per_tick});
  if (client != getpid()) {  // Such as the server of another transaction manager.
    long ticks = 0;
    for (pid_t child : test_support::ChildrenOf(client)) {
      if (auto one = TicksOf(child); one.ok()) ticks += one->own;
    }
    times.push_back({"client's children", static_cast<double>(ticks) * us_per_tick});
  }
  return times;
}

}  // namespace assent::bench
