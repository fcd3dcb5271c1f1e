// assentd: one coordinator node. Continue reading in server.h.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/config/options.h"
#include "base/config/serving.h"
#include "base/log/log.h"
#include "base/rpc/log_format.h"
#include "base/rpc/process.h"
#include "coordinator/offline/commands.h"
#include "coordinator/server/config/certificate_names.h"
#include "coordinator/server/config/options.h"
#include "coordinator/server/restore_node.h"
#include "coordinator/server/server.h"

namespace {

using assent::Status;

constexpr int kFailure = 1;

int Fail(const Status& why) {
  std::fprintf(stderr, "assentd: %s\n", why.message().c_str());
  return kFailure;
}

// A server's standard error is its log, so every line must be machine-readable.
int FailServing(const assent::coordinator::Options& options, const Status& why) {
  if (options.log_format != "json") return Fail(why);
  assent::LogError("failed", {{"error", why.message()}});
  return kFailure;
}

int Bootstrap(const assent::coordinator::Options& options) {
  assent::Result<std::string> uuid = assent::coordinator::BootstrapNode(options);
  if (!uuid.ok()) return Fail(uuid.status());
  if (UsesEtcd(options)) {
    std::printf(
        "%s in etcd is now initialized for cluster %s (%s). Start any number of coordinators with "
        "the same options, without --bootstrap.\n",
        assent::coordinator::EtcdPrefix(options).c_str(), options.cluster.c_str(), uuid->c_str());
    return 0;
  }
  std::printf(
      "%s is now initialized for cluster %s (%s), node %llu. Start it with the same options, "
      "without --bootstrap.\n",
      options.data_dir.c_str(), options.cluster.c_str(), uuid->c_str(),
      static_cast<unsigned long long>(options.node_id));
  return 0;
}

int Join(const assent::coordinator::Options& options) {
  assent::Status joined = assent::coordinator::JoinNode(options);
  if (!joined.ok()) return Fail(joined);
  std::printf(
      "%s is now initialized for node %llu of cluster %s. Add it with assentctl member add, and "
      "start it with the same options, without --join.\n",
      options.data_dir.c_str(), static_cast<unsigned long long>(options.node_id),
      options.cluster.c_str());
  return 0;
}

int Restore(const assent::coordinator::Options& options) {
  auto restored = assent::coordinator::RestoreNode(options);
  if (!restored.ok()) return Fail(restored.status());
  const bool etcd = UsesEtcd(options);
  const std::string home =
      etcd ? assent::coordinator::EtcdPrefix(options) + " in etcd" : options.data_dir;
  const std::string node = etcd ? "" : ", node " + std::to_string(options.node_id);
  std::printf(
      "%s is now initialized for cluster %s (%s)%s, restored from %s of %s with %llu decisions. "
      "Its group incarnation is %llu. %s with the same options, without --restore; start each "
      "agent once with --repin%s. %s of the previous group must stay stopped. Then check "
      "`assentctl resource list`, run `assentctl resource confirm`, and resolve the transactions "
      "that `assentctl orphans` lists (docs/operations/cluster.md, \"Restore\").\n",
      home.c_str(), restored->backup.cluster.c_str(), restored->backup.cluster_uuid.c_str(),
      node.c_str(), options.restore.c_str(), restored->backup.taken.c_str(),
      static_cast<unsigned long long>(restored->backup.decisions),
      static_cast<unsigned long long>(restored->incarnation),
      etcd ? "Start any number of coordinators" : "Start it",
      etcd ? "" : "; nodes that join need that group_incarnation", etcd ? "Coordinators" : "Nodes");
  return 0;
}

void LogOptions(const assent::OptionSet& set) {
  std::string all;
  for (const auto& [name, value] : set.Effective()) {
    all += (all.empty() ? "" : " ") + name + "=" + value;
  }
  assent::LogInfo("options", {{"effective", all}});
}

void LogUncoveredNames(const assent::coordinator::Options& options) {
  const assent::coordinator::NameProblems names = CheckCertificateNames(options);
  for (const std::vector<std::string>* problems : {&names.errors, &names.warnings}) {
    for (const std::string& problem : *problems)
      assent::LogWarning("certificate_lacks_name", {{"problem", problem}});
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (const auto exit_code = assent::coordinator::RunOfflineCommand(argc, argv)) return *exit_code;
  assent::rpc::PrepareProcess();
  assent::coordinator::Options options;
  assent::OptionSet set("assentd", "Assent coordinator");
  assent::coordinator::DescribeOptions(set, options);
  set.AddFooter(assent::coordinator::kOfflineCommandsHelp);
  const bool checking = std::count(argv, argv + argc, std::string_view("--check-config")) > 0;
  if (checking) set.AddCheck([&options] { return CheckCertificateNames(options).errors; });
  if (std::optional<int> exit_code = set.ParseMain(argc, argv)) {
    if (*exit_code == 0) LogUncoveredNames(options);
    return *exit_code;
  }
  assent::LogLevel level = assent::LogLevel::kInfo;
  if (assent::ParseLogLevel(options.log_level, &level)) assent::SetLogLevel(level);
  if (options.bootstrap) return Bootstrap(options);
  if (options.join) return Join(options);
  if (!options.restore.empty()) return Restore(options);

  assent::rpc::UseLogFormat(options.log_format);
  assent::BlockSignals();
  signal(SIGPIPE, SIG_IGN);
  LogOptions(set);
  LogUncoveredNames(options);
  auto server = assent::coordinator::Server::Start(options, [&](const Status& why) {
    // Unreadable records may be decisions, so the node must not answer any more requests.
    std::_Exit(FailServing(options, why));
  });
  if (!server.ok()) return FailServing(options, server.status());
  std::function<void()> look;
  if (UsesEtcd(options)) look = [&] { (*server)->RenewEtcd(); };
  const int signal_number = assent::ServeUntilTold(
      [&] {
        assent::coordinator::Options options_now;
        assent::OptionSet set_now("assentd", "");
        assent::coordinator::DescribeOptions(set_now, options_now);
        assent::RereadOptions(set, set_now, argc, argv);
      },
      look);
  assent::LogInfo("stopping", {{"signal", signal_number}});
  (*server)->HandOver();
  server->reset();
  assent::LogInfo("stopped");
  return 0;
}
