#include "ctl/admin/policy_command.h"

#include <algorithm>
#include <thread>

#include "base/access/policy_file.h"
#include "base/access/revocations.h"
#include "base/files/toml_text.h"
#include "base/read_file.h"
#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

constexpr char kNoPolicy[] =
    "the cluster has no access policy, so every caller may do everything; see "
    "docs/operations/security.md";

int FailPolicy(const Status& status, const Io& io) {
  if (status.code() != Code::kUnimplemented) return io.Fail(status);
  return io.Fail(
      FailedPrecondition("this coordinator does not support access policies: upgrade it"));
}

// The new revocations that may match no certificate. The cluster has no list of certificates.
std::vector<std::string> UnverifiedRevocations(const access::Policy& policy,
                                               Connection& connection) {
  if (policy.revoked_names.empty() && policy.revoked_serials.empty()) return {};
  const auto reply = connection.GetPolicy(/*local=*/false);
  const Result<access::Policy> parsed = access::ParsePolicy(reply.ok() ? reply->text() : "", "");
  const access::Policy current = parsed.ok() ? *parsed : access::Policy();
  std::vector<std::string> entries;
  for (const std::string& name : access::UnmatchedRevocations(policy, current))
    entries.push_back("name " + Visible(name));
  for (const std::string& serial : policy.revoked_serials) {
    if (!current.revoked_serials.contains(serial)) entries.push_back("serial number " + serial);
  }
  return entries;
}

// A starting cluster refuses a policy until it has a leader that has reached all servers. Applying
// the same text twice changes nothing.
Result<v1::ApplyPolicyReply> ApplyWithRetries(const v1::ApplyPolicyRequest& request,
                                              std::chrono::milliseconds wait,
                                              Connection& connection) {
  const auto deadline = std::chrono::steady_clock::now() + wait;
  while (true) {
    Result<v1::ApplyPolicyReply> reply = connection.ApplyPolicy(request);
    const Code code = reply.status().code();
    const bool may_pass = code == Code::kUnavailable || code == Code::kDeadlineExceeded ||
                          code == Code::kFailedPrecondition;
    if (!may_pass || std::chrono::steady_clock::now() >= deadline) return reply;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

int SubmitPolicy(bool dry_run, const PolicyArguments& arguments, const ConnectionOptions& options,
                 const Io& io) {
  const Result<std::string> text = ReadFile("policy file", arguments.file);
  if (!text.ok()) return io.Fail(text.status());
  const Result<access::Policy> policy = access::ParsePolicy(*text, arguments.file);
  if (!policy.ok()) return io.Fail(policy.status());
  const std::string file = Visible(arguments.file);
  if (arguments.offline)
    return io.Done(file + " is well-formed; it was not checked against a cluster");

  Result<Connection> connection = Connection::Make(options);
  if (!connection.ok()) return io.Fail(connection.status());
  v1::ApplyPolicyRequest request;
  request.set_text(PlainToml(*text).text);
  request.set_file_name(file);
  request.set_dry_run(dry_run);
  request.set_force(arguments.force);
  request.set_reason(arguments.reason);
  const std::vector<std::string> unverified = UnverifiedRevocations(*policy, *connection);
  const auto reply = ApplyWithRetries(request, arguments.wait, *connection);
  if (!reply.ok()) return FailPolicy(reply.status(), io);
  for (const std::string& entry : unverified) {
    io.err << "assentctl: warning: the cluster cannot verify that a certificate has the revoked "
           << entry << "; compare it with `assentctl certs show`\n";
  }
  if (io.json) {
    io.out << Dump({{"version", reply->version()}, {"changed", reply->changed()}});
  } else if (dry_run && reply->changed()) {
    io.out << file << " can be applied\n";
  } else {
    io.out << (reply->changed() ? "applied" : "unchanged") << ": policy version "
           << reply->version() << ", mode " << policy->Mode() << "\n";
  }
  return kExitOk;
}

int ShowPolicy(const v1::GetPolicyReply& policy, const Io& io) {
  if (policy.text().empty()) return io.Fail(NotFound(kNoPolicy));
  if (io.json) {
    io.out << Dump(
        {{"version", policy.node().version()}, {"mode", policy.mode()}, {"text", policy.text()}});
    return kExitOk;
  }
  // TOML allows characters in comments that a terminal acts on.
  for (std::string_view rest = policy.text(); !rest.empty();) {
    const size_t end = std::min(rest.find_first_of("\t\r\n"), rest.size());
    io.out << Visible(rest.substr(0, end)) << rest.substr(end, 1);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return kExitOk;
}

struct ServerAccess {
  std::string server;
  Result<v1::AccessReport> report;

  // Empty if it has this version.
  std::string Problem(uint64_t version) const {
    if (!report.ok()) return report.status().message();
    return report->version() == version ? ""
                                        : "it does not have version " + std::to_string(version);
  }
};

Result<v1::AccessReport> ReportOfNode(const Nodes::Told& node, ConnectionOptions options) {
  if (!node.status.ok()) return node.status;
  options.endpoint = node.endpoint;
  Result<Connection> connection = Connection::Make(options);
  if (!connection.ok()) return connection.status();
  const auto reply = connection->GetPolicy(/*local=*/true);
  if (!reply.ok()) return reply.status();
  return reply->node();
}

std::vector<ServerAccess> CollectReports(const v1::GetPolicyReply& policy, Connection& connection,
                                         const ConnectionOptions& options) {
  std::vector<ServerAccess> servers;
  // AskEachNode would otherwise return only one node.
  if (const auto members = connection.ListMembers(); !members.ok())
    servers.push_back({"other nodes", members.status()});
  for (const Nodes::Told& node : connection.AskEachNode(options.timeout)) {
    servers.push_back({"node " + (node.status.ok() ? node.reply.node() : node.endpoint),
                       ReportOfNode(node, options)});
  }
  for (const v1::AgentAccess& agent : policy.agents()) {
    ServerAccess one{"agent " + agent.agent_id(), agent.report()};
    if (!agent.has_report())
      one.report = Unavailable("no report: it is not connected, or is an older version");
    servers.push_back(std::move(one));
  }
  return servers;
}

std::string ReportsJson(const v1::GetPolicyReply& policy,
                        const std::vector<ServerAccess>& servers) {
  Json all = Json::array();
  for (const ServerAccess& one : servers) {
    const v1::AccessReport report = one.report.ok() ? *one.report : v1::AccessReport();
    Json denials = Json::array();
    for (const v1::AccessDenial& denial : report.denials()) {
      denials.push_back({{"caller", denial.caller()},
                         {"action", denial.action()},
                         {"missing", denial.missing()},
                         {"count", denial.count()}});
    }
    all.push_back({{"server", one.server},
                   {"version", one.report.ok() ? Json(report.version()) : Json()},
                   {"problem", one.Problem(policy.node().version())},
                   {"unlisted", report.unlisted()},
                   {"denials", std::move(denials)}});
  }
  return Dump(
      {{"version", policy.node().version()}, {"mode", policy.mode()}, {"servers", std::move(all)}});
}

std::string ReportsText(const v1::GetPolicyReply& policy,
                        const std::vector<ServerAccess>& servers) {
  if (policy.text().empty()) return std::string(kNoPolicy) + "\n";
  std::vector<Cells> versions = {{"SERVER", "VERSION", "PROBLEM"}};
  std::vector<Cells> denials = {{"SERVER", "COUNT", "CALLER", "ACTION", "MISSING"}};
  for (const ServerAccess& one : servers) {
    const std::string server = Visible(one.server);
    versions.push_back({server, one.report.ok() ? std::to_string(one.report->version()) : "unknown",
                        OrDash(one.Problem(policy.node().version()))});
    if (!one.report.ok()) continue;
    for (const v1::AccessDenial& denial : one.report->denials()) {
      denials.push_back({server, std::to_string(denial.count()), Visible(denial.caller()),
                         Visible(denial.action()), Visible(denial.missing())});
    }
    if (one.report->unlisted() > 0)
      denials.push_back(
          {server, std::to_string(one.report->unlisted()), "-", "-", "others: the list is full"});
  }
  return "policy version " + std::to_string(policy.node().version()) + ", mode " +
         Visible(policy.mode()) + "\n\n" + Table(versions) +
         (policy.mode() == "report" ? "\ncalls that would be denied" : "\ndenied calls") +
         ", since the last policy change or the server's start:" +
         (denials.size() == 1 ? " none reported\n" : "\n" + Table(denials));
}

}  // namespace

void DescribePolicy(OptionSet& program, PolicyArguments& arguments) {
  OptionSet& policy = program.AddCommand("policy", "Manage the access policy");
  policy.AddCommand("show", "Print the current policy");
  OptionSet& apply = policy.AddCommand("apply", "Replace the policy");
  apply.AddArgument("file", &arguments.file, "Policy file (docs/reference/policy.md)").Path();
  AddReason(apply, &arguments.reason);
  apply.Add("wait_ms", &arguments.wait, "Retry for this long if the cluster is down or refuses it")
      .Between(0, 3'600'000);
  OptionSet& check =
      policy.AddCommand("check", "Check a policy file or, without one, list each server's denials");
  check.AddArgument("file", &arguments.file, "Policy file to check without applying it")
      .Path()
      .Optional();
  check.Add("offline", &arguments.offline, "Check only the file, without a coordinator");
  for (OptionSet* command : {&apply, &check}) {
    command->Add("force", &arguments.force,
                 "Accept a policy that revokes a running server, may deny a disconnected one, "
                 "renames a service, removes a revocation, or revokes an unknown name");
  }
}

int RunPolicy(std::string_view command, const PolicyArguments& arguments,
              const ConnectionOptions& options, const Io& io) {
  if (command == "policy apply" || !arguments.file.empty())
    return SubmitPolicy(command == "policy check", arguments, options, io);
  if (arguments.offline) return io.Fail(InvalidArgument("--offline needs a policy file"));
  Result<Connection> connection = Connection::Make(options);
  if (!connection.ok()) return io.Fail(connection.status());
  const auto policy = connection->GetPolicy(/*local=*/false);
  if (!policy.ok()) return FailPolicy(policy.status(), io);
  if (command == "policy show") return ShowPolicy(*policy, io);

  std::vector<ServerAccess> servers;
  if (!policy->text().empty()) servers = CollectReports(*policy, *connection, options);
  io.out << (io.json ? ReportsJson(*policy, servers) : ReportsText(*policy, servers));
  const bool clear = !servers.empty() && std::ranges::all_of(servers, [&](const ServerAccess& one) {
    return one.Problem(policy->node().version()).empty() && one.report->denials().empty();
  });
  return clear ? kExitOk : kExitNeedsOperator;
}

}  // namespace assent::ctl
