#include "ctl/dev/command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>

#include "adapters/common/database_url.h"
#include "base/net/address.h"
#include "base/visible.h"
#include "ctl/dev/cluster.h"
#include "ctl/health/doctor_command.h"

namespace assent::ctl::dev {
namespace {

Status CheckFlags(const Arguments& arguments, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    for (const char* flag : {"--endpoint", "--json", "--group", "--tls-", "--timeout-ms"}) {
      if (!word.starts_with(flag)) continue;
      return InvalidArgument(
          word.substr(0, word.find('=')) +
          " does not apply to dev; its addresses are --listen and --agent-listen");
    }
  }
  for (const std::string& value : {arguments.data_dir, arguments.listen, arguments.agent_listen}) {
    if (value.find("://") == std::string::npos) continue;
    return InvalidArgument(
        "a URL follows --data-dir, --listen or --agent-listen; that option needs its own value");
  }
  for (const std::string& address : {arguments.listen, arguments.agent_listen}) {
    if (address.empty() || (net::CheckDialAddress("", address).ok() &&
                            net::IsLoopback(net::SplitHostPort(address)->host))) {
      continue;
    }
    return InvalidArgument("cannot listen on \"" + Visible(address) +
                           "\"; use a loopback address and a port, such as 127.0.0.1:7500");
  }
  return Ok();
}

std::string ClientEnvironment(const State& state) {
  const auto line = [](const std::string& name, const std::string& address) {
    const std::string quote = address.starts_with('[') ? "'" : "";
    return "export " + name + "=" + quote + address + quote + "\n";
  };
  return line("ASSENT_ENDPOINT", state.listen) + line("ASSENT_COORDINATORS", state.listen) +
         line("ASSENT_AGENTS", state.agent_listen) +
         "unset ASSENT_TLS_CA_FILE ASSENT_TLS_CERT_FILE ASSENT_TLS_KEY_FILE "
         "ASSENT_TLS_SERVER_NAME\n";
}

// One entry for each problem, without the details that change from run to run.
std::set<std::string> ProblemsOf(const v1::ExamineReply& reply) {
  std::set<std::string> problems;
  for (const auto& unasked : reply.unasked()) problems.insert(unasked.resource());
  for (const auto& examination : reply.examinations()) {
    for (const auto& check : examination.checks()) {
      if (check.level() != v1::Check::PROBLEM) continue;
      problems.insert(examination.resource() + " " + check.name() + " " + check.remedy());
    }
  }
  return problems;
}

// The doctor's remedies for these checks name configuration keys, which dev's user does not have.
void AdaptRemedies(v1::ExamineReply* reply) {
  for (auto& examination : *reply->mutable_examinations()) {
    auto& checks = *examination.mutable_checks();
    const auto is_witness = [](const v1::Check& check) { return check.name() == "witness"; };
    checks.erase(std::remove_if(checks.begin(), checks.end(), is_witness), checks.end());
    for (v1::Check& check : checks) {
      if (check.name() == "tls_ca_file") {
        check.set_remedy("add sslrootcert=FILE to the URL to encrypt and verify the connection");
      } else if (check.name() == "login" && check.level() == v1::Check::PROBLEM) {
        const bool denied = check.remedy().find("password") != std::string::npos;
        check.set_remedy(denied ? "correct the user and password in the URL, or create that user"
                                : "start the database, or correct the URL");
      }
    }
  }
}

// Repeats the doctor until it finds no problem, and prints each new result. With `once`, returns
// false instead of repeating it.
Result<bool> AwaitDoctor(Cluster& cluster, Supervisor& supervisor, bool once, std::ostream& out) {
  std::optional<std::set<std::string>> shown;
  // The pause grows because each refused login is a line in the database's log.
  for (int pause = 1;; pause = std::min(pause + 1, 10)) {
    Result<v1::ExamineReply> reply = cluster.Examine();
    if (!reply.ok()) return reply.status();
    AdaptRemedies(&*reply);
    const std::set<std::string> problems = ProblemsOf(*reply);
    const bool done = problems.empty() || once;
    if (problems != shown) {
      out << "\n" + DoctorText(*reply, {}) +
                 (done ? "" : "waiting: fix the problems above; the checks repeat. Ctrl-C stops.\n")
          << std::flush;
      shown = problems;
    }
    if (done) return problems.empty();
    if (Status alive = supervisor.Watch(std::chrono::seconds(pause)); !alive.ok()) return alive;
  }
}

// A line for each database that does not accept transactions; empty if all do.
std::string Outages(const Result<v1::GetStatusReply>& status,
                    const std::vector<Database>& databases) {
  if (!status.ok()) return "waiting: the coordinator is not responding\n";
  std::string lines;
  for (const Database& database : databases) {
    std::string reason = "the agent is not connected";
    for (const auto& one : status->resources()) {
      if (one.name() != database.name) continue;
      if (one.agents() > 0) reason.clear();
      if (one.refused_size() > 0) reason = Visible(one.refused(0).problem());
      if (one.troubles_size() > 0) reason = Visible(one.troubles(0).problem());
    }
    if (!reason.empty()) lines += "waiting: " + database.name + ": " + reason + "\n";
  }
  return lines;
}

// Prints each change of the databases' availability. Returns only with an error.
Status Serve(Cluster& cluster, Supervisor& supervisor, const std::vector<Database>& databases,
             std::ostream& out) {
  if (auto fit = AwaitDoctor(cluster, supervisor, false, out); !fit.ok()) return fit.status();
  // The agent retries a database that it has refused within 10 seconds.
  const auto served = cluster.Await("the databases", std::chrono::seconds(15),
                                    [&](const v1::GetStatusReply& status) {
                                      cluster.AcceptRefused(status);
                                      return Outages(status, databases).empty();
                                    });
  if (!served.ok() && served.status().code() != Code::kDeadlineExceeded) return served.status();
  if (Status installed = cluster.InstallOutboxes(); !installed.ok()) return installed;
  for (std::string shown;;) {
    const Result<v1::GetStatusReply> status = cluster.GetStatus();
    if (status.ok()) cluster.AcceptRefused(*status);
    std::string lines = Outages(status, databases);
    if (lines.empty()) lines = "ready: all databases accept transactions. Ctrl-C stops.\n";
    if (lines != shown) out << lines << std::flush;
    shown = lines;
    if (Status alive = supervisor.Watch(std::chrono::seconds(1)); !alive.ok()) return alive;
  }
}

}  // namespace

void DescribeDev(OptionSet& program, Arguments& arguments) {
  OptionSet& command = program.AddCommand(
      "dev", "Run a coordinator and an agent on this machine for your own databases");
  command.AddArgument(
      "database", &arguments.databases,
      std::string("NAME=URL or NAME=env:VARIABLE, such as orders=") + adapters::kExampleUrl);
  command.Add("data_dir", &arguments.data_dir,
              "Directory for decisions and logs; persists across restarts");
  command.Add("listen", &arguments.listen,
              "The coordinator's address; by default the last one used, or 127.0.0.1:7400");
  command.Add("agent_listen", &arguments.agent_listen,
              "The agent's address; by default the last one used, or 127.0.0.1:7410");
  command
      .Add("destinations", &arguments.destinations,
           "File with [[destination]] and [[service]] tables for the agent. Also installs the "
           "outbox and the inbox in every database")
      .Path();
  command.Add("check", &arguments.check,
              "Exit after the doctor checks, with code 3 if they find a problem");
  command.Add("moved", &arguments.moved,
              "Confirm that each changed URL refers to the same database as at the last start");
}

int RunDev(const Arguments& arguments, const std::vector<std::string>& words, const Io& io) {
  if (Status checked = CheckFlags(arguments, words); !checked.ok()) return io.Fail(checked);
  const Result<std::vector<Database>> databases = ParseDatabases(arguments.databases);
  if (!databases.ok()) return io.Fail(databases.status());
  Result<Directory> directory = Directory::Open(arguments.data_dir);
  if (!directory.ok()) return io.Fail(directory.status());
  io.out << "cluster " << directory->state().cluster << ", data and logs in " << directory->path()
         << "\n";
  for (const Database& database : *databases) {
    io.out << "  " << database.name << ": " << LocationOf(database.url) << " as "
           << Visible(database.url.user) << std::endl;
    for (const std::string& name : database.url.unused) {
      io.err << "assentctl: warning: " << database.name << ": the agent does not use the URL's "
             << "parameter " << name << std::endl;
    }
  }

  Supervisor supervisor(io.err);
  Cluster cluster(*directory, supervisor, io.err);
  Status status = cluster.Start(arguments, *databases);
  const std::string environment = ClientEnvironment(directory->state());
  if (status.ok()) status = directory->Write("env", environment);
  if (status.ok() && arguments.check) {
    const Result<bool> fit = AwaitDoctor(cluster, supervisor, true, io.out);
    cluster.Stop();
    if (fit.ok()) return *fit ? kExitOk : kExitNeedsOperator;
    status = fit.status();
  } else if (status.ok()) {
    io.out << "\n# The environment for clients, also in " << Visible(directory->File("env")) << "\n"
           << environment << std::flush;
    status = Serve(cluster, supervisor, *databases, io.out);
    cluster.Stop();
  }
  return supervisor.interrupted() && !arguments.check ? kExitOk : io.Fail(status);
}

}  // namespace assent::ctl::dev
