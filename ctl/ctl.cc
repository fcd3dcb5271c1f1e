#include "ctl/ctl.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <string>
#include <vector>

#include "base/config/options.h"
#include "base/visible.h"
#include "ctl/admin/audit_command.h"
#include "ctl/admin/certs_command.h"
#include "ctl/admin/groups.h"
#include "ctl/admin/maintenance_command.h"
#include "ctl/admin/member_command.h"
#include "ctl/admin/policy_command.h"
#include "ctl/admin/resource_command.h"
#include "ctl/backup/backup_command.h"
#include "ctl/backup/backup_point_command.h"
#include "ctl/cluster/command.h"
#include "ctl/connection.h"
#include "ctl/dev/command.h"
#include "ctl/health/doctor_command.h"
#include "ctl/lock/lock_command.h"
#include "ctl/output/render.h"
#include "ctl/transactions/ask_command.h"
#include "ctl/transactions/in_doubt_command.h"
#include "ctl/transactions/outbox_command.h"
#include "ctl/transactions/resolve_command.h"
#include "ctl/transactions/transaction_command.h"

namespace assent::ctl {
namespace {

struct Arguments {
  ConnectionOptions connection;
  bool json = false;
  std::string group;  // Its number; empty: none was chosen.
  InDoubtArguments in_doubt;
  ResolveArguments resolve;
  MaintenanceArguments maintenance;
  AuditArguments audit;
  DoctorArguments doctor;
  CertsArguments certs;
  MemberArguments member;
  BackupArguments backup;
  BackupPointArguments backup_point;
  TransactionArguments transaction;
  AskArguments ask;
  LockArguments lock;
  ResourceArguments resource;
  OutboxArguments outbox;
  GroupsArguments groups;
  PolicyArguments policy;
  cluster::Arguments cluster;
  dev::Arguments dev;
};

int DoStatus(Connection& connection, const Io& io) {
  const auto survey = TakeSurvey(connection, std::chrono::seconds(1));
  if (!survey.ok()) return io.Fail(survey.status());
  io.out << (io.json ? StatusJson(*survey) : StatusText(*survey));
  return health::NeedsOperator(survey->report.state()) ? kExitNeedsOperator : kExitOk;
}

int RunCommand(const std::string& command, const Arguments& arguments, const Io& io) {
  const WallTime now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  if (command.starts_with("certs ")) return RunCerts(command, arguments.certs, now, io);
  if (command.starts_with("cluster "))
    return cluster::RunCluster(command, arguments.cluster, now, io);
  if (command.starts_with("policy "))
    return RunPolicy(command, arguments.policy, arguments.connection, io);
  if (command == "outbox schema") return PrintSchema(arguments.outbox, io);
  if (command == "resource script") return PrintScript(arguments.resource, io);
  if (command == "backup") return RunBackup(arguments.backup, arguments.connection, io);
  Result<Connection> connection = Connection::Make(arguments.connection);
  if (!connection.ok()) return io.Fail(connection.status());
  if (!arguments.group.empty()) {
    uint32_t group = 0;
    const char* end = arguments.group.data() + arguments.group.size();
    const auto [stop, error] = std::from_chars(arguments.group.data(), end, group);
    if (error != std::errc() || stop != end) {
      return io.Fail(InvalidArgument("--group '" + Visible(arguments.group) +
                                     "' is not a number; `assentctl status` lists the groups"));
    }
    connection->Choose(group);
  }
  if (command == "status") return DoStatus(*connection, io);
  if (IsInDoubt(command)) return RunInDoubt(command, arguments.in_doubt, *connection, io);
  if (command == "resolve") return RunResolve(arguments.resolve, *connection, io);
  if (IsMaintenance(command)) {
    return RunMaintenance(command, arguments.maintenance, *connection, io);
  }
  if (command.starts_with("audit ")) return RunAudit(command, arguments.audit, *connection, io);
  if (command == "backup-point") return RunBackupPoint(arguments.backup_point, *connection, io);
  if (command == "ask") return RunAsk(arguments.ask, *connection, io);
  if (command.starts_with("lock ")) return RunLock(command, arguments.lock, *connection, io);
  if (command == "doctor") return RunDoctor(arguments.doctor, *connection, io);
  if (command == "groups") return RunGroups(arguments.groups, *connection, io);
  if (command.starts_with("resource ")) {
    return RunResource(command, arguments.resource, *connection, io);
  }
  if (command.starts_with("outbox ")) return RunOutbox(command, arguments.outbox, *connection, io);
  if (command.starts_with("member ")) return RunMember(command, arguments.member, *connection, io);
  return RunTransaction(command, arguments.transaction, *connection, io);
}

void Describe(OptionSet& program, Arguments& arguments) {
  ConnectionOptions& connection = arguments.connection;
  program.Add("endpoint", &connection.endpoint, "Comma-separated coordinator addresses (host:port)")
      .FromEnvironment();
  program.Add("timeout_ms", &connection.timeout, "Request timeout").Between(1, 600'000);
  program
      .Add("tls_ca_file", &connection.tls.ca_file,
           "CA certificate for verifying the coordinator (PEM); enables TLS")
      .FromEnvironment();
  program.Add("tls_cert_file", &connection.tls.cert_file, "Client certificate (PEM)")
      .FromEnvironment();
  program.Add("tls_key_file", &connection.tls.key_file, "Client private key (PEM)")
      .FromEnvironment();
  program
      .Add("tls_server_name", &connection.tls_server_name,
           "Name expected in the coordinator's certificate; by default the endpoint's host")
      .FromEnvironment();
  program.Add("group", &arguments.group,
              "Use only this coordinator group (docs/operations/scaling.md)");
  program.Add("json", &arguments.json, "Print JSON with stable keys");
  program.AddFooter("Exit codes: 0 success; 1 failure; 2 usage error; 3 operator action required.");

  program.AddCommand("status", "Show cluster health, agents, resources and transaction counts");
  DescribeTransactions(program, arguments.transaction);
  DescribeInDoubt(program, arguments.in_doubt);
  DescribeResolve(program, arguments.resolve);
  DescribeMaintenance(program, arguments.maintenance);
  DescribeAudit(program, arguments.audit);
  DescribeAsk(program, arguments.ask);
  DescribeLock(program, arguments.lock);
  DescribeDoctor(program, arguments.doctor);
  DescribeResource(program, arguments.resource);
  DescribeOutbox(program, arguments.outbox);
  DescribeMember(program, arguments.member);
  DescribeGroups(program, arguments.groups);
  DescribeBackup(program, arguments.backup);
  DescribeBackupPoint(program, arguments.backup_point);
  DescribePolicy(program, arguments.policy);
  DescribeCerts(program, arguments.certs);
  cluster::DescribeCluster(program, arguments.cluster);
  dev::DescribeDev(program, arguments.dev);
}

}  // namespace

int Run(int argc, const char* const* argv, std::ostream& out, std::ostream& err, std::istream& in) {
  Arguments arguments;
  OptionSet program("assentctl", "inspects and administers an Assent cluster", ProgramKind::kTool);
  Describe(program, arguments);
  std::vector<std::string> environment;
  for (char** line = environ; *line != nullptr; ++line) environment.emplace_back(*line);
  const std::vector<std::string> words(argv + 1, argv + argc);
  const ParseResult parsed = program.Parse(words, environment);
  out << parsed.output;
  for (const std::string& problem : parsed.problems)
    err << "assentctl: " << Visible(problem) << "\n";
  if (parsed.exit_code) return *parsed.exit_code;
  arguments.certs.days_given = std::ranges::any_of(
      words, [](const std::string& word) { return word.starts_with("--days"); });
  const Io io{.in = in, .out = out, .err = err, .json = arguments.json};
  if (parsed.command == "dev") return dev::RunDev(arguments.dev, words, io);
  return RunCommand(parsed.command, arguments, io);
}

}  // namespace assent::ctl
