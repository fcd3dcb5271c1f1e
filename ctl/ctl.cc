#include "ctl/ctl.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <chrono>
#include <sstream>
#include <string>
#include <vector>

#include "base/config/options.h"
#include "base/ids.h"
#include "base/visible.h"
#include "ctl/ask_command.h"
#include "ctl/audit_command.h"
#include "ctl/backup_command.h"
#include "ctl/backup_point_command.h"
#include "ctl/certs_command.h"
#include "ctl/connection.h"
#include "ctl/dev/command.h"
#include "ctl/doctor_command.h"
#include "ctl/groups.h"
#include "ctl/in_doubt_command.h"
#include "ctl/lock_command.h"
#include "ctl/maintenance_command.h"
#include "ctl/member_command.h"
#include "ctl/render.h"
#include "ctl/resolve_command.h"
#include "ctl/resource_command.h"
#include "ctl/transaction_command.h"

namespace assent::ctl {
namespace {

struct Arguments {
  ConnectionOptions connection;
  bool json = false;
  std::string group;  // Its number; empty: none was chosen.
  std::vector<std::string> states;
  uint32_t limit = 100;
  std::string gtrid;
  bool force = false;
  std::string reason;
  InDoubtArguments in_doubt;
  ResolveArguments resolve;
  QuietArguments quiet;
  AuditArguments audit;
  DoctorArguments doctor;
  CertsArguments certs;
  MemberArguments member;
  BackupArguments backup;
  BackupPointArguments backup_point;
  PastArguments past;
  AskArguments ask;
  LockArguments lock;
  ResourceArguments resource;
  GroupsArguments groups;
  dev::Arguments dev;
};

// "heuristic", "HEURISTIC" -> STATE_HEURISTIC.
Result<v1::State> ParseState(const std::string& text) {
  std::string name = "STATE_";
  for (char c : text) name += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  v1::State state;
  if (v1::State_Parse(name, &state) && state != v1::STATE_UNSPECIFIED) return state;
  return InvalidArgument("--state '" + text +
                         "' is no state; choose among active, preparing, proposed, committed, "
                         "aborted, ended, heuristic, expired");
}

int DoStatus(const Arguments& arguments, Connection& connection, std::ostream& out,
             std::ostream& err) {
  const auto survey = TakeSurvey(connection, std::chrono::seconds(1));
  if (!survey.ok()) return Fail(survey.status(), err);
  out << (arguments.json ? StatusJson(*survey) : StatusText(*survey));
  return health::NeedsOperator(survey->report.state()) ? kExitNeedsOperator : kExitOk;
}

int DoList(const Arguments& arguments, Connection& connection, std::ostream& out,
           std::ostream& err) {
  std::vector<v1::State> states;
  for (const std::string& text : arguments.states) {
    Result<v1::State> state = ParseState(text);
    if (!state.ok()) return Fail(state.status(), err);
    states.push_back(*state);
  }
  auto list = connection.List(states, arguments.limit);
  if (!list.ok()) return Fail(list.status(), err);
  out << (arguments.json ? ListJson(*list) : ListText(*list));
  return kExitOk;
}

int DoForget(const Arguments& arguments, Connection& connection, std::ostream& out,
             std::ostream& err) {
  if (Status status = CheckGtrid(arguments.gtrid); !status.ok()) return Fail(status, err);
  if (Status status = connection.Forget(arguments.gtrid, arguments.force, arguments.reason);
      !status.ok()) {
    return Fail(status, err);
  }
  out << (arguments.json ? ForgetJson(arguments.gtrid) : "forgotten " + arguments.gtrid + "\n");
  return kExitOk;
}

int DoRollback(const Arguments& arguments, Connection& connection, std::ostream& out,
               std::ostream& err) {
  if (Status status = CheckGtrid(arguments.gtrid); !status.ok()) return Fail(status, err);
  auto ended = connection.Rollback(arguments.gtrid, arguments.reason);
  if (!ended.ok()) return Fail(ended.status(), err);
  const v1::Outcome outcome = ended->outcome();
  if (arguments.json) out << RollbackJson(arguments.gtrid, outcome);
  if (outcome == v1::OUTCOME_ABORTED) {
    if (!arguments.json) out << "rolled back " << arguments.gtrid << "\n";
    return kExitOk;
  }
  return Fail(FailedPrecondition(outcome == v1::OUTCOME_UNKNOWN
                                     ? "transaction " + arguments.gtrid +
                                           " is being decided: ask again, or see `assentctl show`"
                                     : "transaction " + arguments.gtrid +
                                           " is not rolled back: its outcome is " + Name(outcome)),
              err);
}

int RunCommand(const std::string& command, const Arguments& arguments, std::istream& in,
               std::ostream& out, std::ostream& err) {
  if (command.starts_with("certs ")) {
    const WallTime now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    return RunCerts(command, arguments.certs, arguments.json, now, out, err);
  }
  if (command == "backup") {
    return RunBackup(arguments.backup, arguments.json, arguments.connection, out, err);
  }
  Result<Connection> connection = Connection::Make(arguments.connection);
  if (!connection.ok()) return Fail(connection.status(), err);
  if (!arguments.group.empty()) {
    uint32_t group = 0;
    const char* end = arguments.group.data() + arguments.group.size();
    const auto [stop, error] = std::from_chars(arguments.group.data(), end, group);
    if (error != std::errc() || stop != end) {
      return Fail(InvalidArgument("--group '" + Visible(arguments.group) +
                                  "' is no number; `assentctl status` lists the groups"),
                  err);
    }
    connection->Choose(group);
  }
  if (command == "status") return DoStatus(arguments, *connection, out, err);
  if (command == "list") return DoList(arguments, *connection, out, err);
  if (command == "show") {
    return RunShow(arguments.gtrid, arguments.json, *connection, {in, out, err});
  }
  if (command == "forget") return DoForget(arguments, *connection, out, err);
  if (command == "rollback") return DoRollback(arguments, *connection, out, err);
  if (command == "slow" || command == "aborted") {
    return RunPast(command, arguments.past, arguments.json, *connection, out, err);
  }
  if (IsInDoubt(command)) {
    return RunInDoubt(command, arguments.in_doubt, arguments.json, *connection, {in, out, err});
  }
  if (command == "resolve") {
    return RunResolve(arguments.resolve, arguments.json, *connection, {in, out, err});
  }
  if (IsQuiet(command)) {
    return RunQuiet(command, arguments.quiet, arguments.json, *connection, {in, out, err});
  }
  if (command.starts_with("audit ")) {
    return RunAudit(command, arguments.audit, arguments.json, *connection, {in, out, err});
  }
  if (command == "backup-point") {
    return RunBackupPoint(arguments.backup_point, arguments.json, *connection, {in, out, err});
  }
  if (command == "ask") {
    return RunAsk(arguments.ask, arguments.json, *connection, {in, out, err});
  }
  if (command.starts_with("lock ")) {
    return RunLock(command, arguments.lock, arguments.json, *connection, {in, out, err});
  }
  if (command == "doctor") {
    return RunDoctor(arguments.doctor, arguments.json, *connection, out, err);
  }
  if (command == "groups")
    return RunGroups(arguments.groups, arguments.json, *connection, out, err);
  if (command.starts_with("resource ")) {
    return RunResource(command, arguments.resource, arguments.json, *connection, {in, out, err});
  }
  return RunMember(command, arguments.member, arguments.json, *connection, out, err);
}

void Describe(OptionSet& program, Arguments& arguments) {
  ConnectionOptions& connection = arguments.connection;
  program.Add("endpoint", &connection.endpoint, "Coordinators, host:port, with commas between")
      .FromEnvironment();
  program.Add("timeout_ms", &connection.timeout, "Longest wait for an answer").Between(1, 600'000);
  program
      .Add("tls_ca_file", &connection.tls.ca_file,
           "Authority of the coordinator's certificate (PEM); without it: no TLS")
      .FromEnvironment();
  program.Add("tls_cert_file", &connection.tls.cert_file, "Own certificate (PEM)")
      .FromEnvironment();
  program.Add("tls_key_file", &connection.tls.key_file, "Its key (PEM)").FromEnvironment();
  program
      .Add("tls_server_name", &connection.tls_server_name,
           "Name that the coordinator's certificate must carry, if not the endpoint's host")
      .FromEnvironment();
  program.Add("group", &arguments.group,
              "Of several groups of coordinators: ask only this one (docs/operations/scaling.md)");
  program.Add("json", &arguments.json, "Answer as JSON, with stable keys");
  program.AddFooter(
      "Exit codes: 0 done; 1 failed; 2 wrong usage; 3 answered, and an operator is needed.");

  program.AddCommand("status", "The coordinator, its agents and resources, what is under way");
  OptionSet& list = program.AddCommand("list", "Live and unfinished transactions, oldest first");
  list.Add(
      "state", &arguments.states,
      "Only these: active, preparing, proposed, committed, aborted, ended, heuristic, expired");
  list.Add("limit", &arguments.limit, "At most so many").Between(1, 1'000'000);
  program.AddCommand("show", "One transaction, and the SQL to end its branches by hand")
      .AddArgument("gtrid", &arguments.gtrid, "The transaction");
  DescribePast(program, arguments.past);
  OptionSet& forget =
      program.AddCommand("forget", "Drop a heuristic transaction that has been settled by hand");
  forget.AddArgument("gtrid", &arguments.gtrid, "The transaction");
  forget.Add("force", &arguments.force,
             "Also while a database lists a branch of it: that one keeps its locks, and nothing "
             "reminds of it");
  forget.Add("reason", &arguments.reason, "Why, for the record");
  OptionSet& rollback = program.AddCommand(
      "rollback", "End a live transaction, whose service hears ABORTED; never against a decision");
  rollback.AddArgument("gtrid", &arguments.gtrid, "The transaction");
  rollback.Add("reason", &arguments.reason, "Why, for the record");
  DescribeInDoubt(program, arguments.in_doubt);
  DescribeResolve(program, arguments.resolve);
  DescribeQuiet(program, arguments.quiet);
  DescribeAudit(program, arguments.audit);
  DescribeAsk(program, arguments.ask);
  DescribeLock(program, arguments.lock);
  DescribeDoctor(program, arguments.doctor);
  DescribeResource(program, arguments.resource);
  DescribeMember(program, arguments.member);
  DescribeGroups(program, arguments.groups);
  DescribeBackup(program, arguments.backup);
  DescribeBackupPoint(program, arguments.backup_point);
  DescribeCerts(program, arguments.certs);
  dev::DescribeDev(program, arguments.dev);
}

}  // namespace

Status CheckGtrid(const std::string& gtrid) {
  Result<Gtrid> parsed = ParseGtrid(gtrid);
  if (parsed.ok()) return Ok();
  // A branch's gid is what databases show; people paste it.
  if (Result<Gid> gid = ParseGid(gtrid); gid.ok()) {
    return InvalidArgument(
        "'" + gtrid + "' is the gid of a branch; give its transaction: " + ToString(gid->gtrid));
  }
  return InvalidArgument(parsed.status().message() +
                         "; copy it from `assentctl list` or from the service's log");
}

Status CheckResource(const std::string& name) {
  if (IsResourceName(name)) return Ok();
  return InvalidArgument("'" + Visible(name) +
                         "' is no name of a resource; `assentctl status` lists them");
}

int Fail(const Status& status, std::ostream& err) {
  // A message may quote a database or a client. Some have several lines.
  std::istringstream lines("assentctl: " + status.message());
  for (std::string line; std::getline(lines, line);) err << Visible(line) << "\n";
  return status.code() == Code::kInvalidArgument ? kExitUsage : kExitError;
}

int Run(int argc, const char* const* argv, std::ostream& out, std::ostream& err, std::istream& in) {
  Arguments arguments;
  OptionSet program("assentctl", "shows and settles the transactions of an Assent coordinator",
                    ProgramKind::kTool);
  Describe(program, arguments);
  std::vector<std::string> environment;
  for (char** line = environ; *line != nullptr; ++line) environment.emplace_back(*line);
  const std::vector<std::string> words(argv + 1, argv + argc);
  const ParseResult parsed = program.Parse(words, environment);
  out << parsed.output;
  for (const std::string& problem : parsed.problems)
    err << "assentctl: " << Visible(problem) << "\n";
  if (parsed.exit_code) return *parsed.exit_code;
  if (parsed.command == "dev") return dev::RunDev(arguments.dev, words, out, err);
  return RunCommand(parsed.command, arguments, in, out, err);
}

}  // namespace assent::ctl
