#include "participant-agent/server/config/options.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <set>

#include "adapters/common/database_url.h"
#include "base/http/http_server.h"
#include "base/ids.h"
#include "base/net/address.h"
#include "base/read_file.h"
#include "base/rpc/listener.h"
#include "participant-agent/server/config/resource_url.h"

namespace assent::agent {

void AddOptions(OptionSet& set, Options* options) {
  set.Add("agent_id", &options->agent_id,
          "Names this agent; unique in the cluster and the same at every start.")
      .Required("orders-1");
  set.Add("data_dir", &options->data_dir, "Where the agent's journal lives; its own directory.")
      .Required("/var/lib/assent-agent");
  set.Add("coordinators", &options->coordinators,
          "Every coordinator node as host:port; the agent dials all of them.");
  set.Add("listen", &options->listen,
          "Where BranchService listens for services: unix:PATH, which never speaks TLS (its "
          "directory's mode protects it), or host:port; without TLS only loopback addresses.")
      .Path();
  set.Add("http_listen", &options->http_listen,
          "Address of /metrics and /healthz, HOST:PORT; empty or port 0: none. HTTPS if there are "
          "certificates; without them only loopback.");
  set.Add("api_listen", &options->api_listen,
          "Address of the calls over HTTP with JSON (docs/guides/http.md), HOST:PORT, such as "
          "127.0.0.1:7413. HTTPS if there are certificates; without them only loopback. Empty or "
          "port 0: none.");
  set.Add("bare_error_details", &options->bare_error_details,
          "Send the details of gRPC errors as a bare ErrorDetail, not inside a google.rpc.Status: "
          "for programs with stubs of their own that read them so (docs/guides/client.md).");
  set.Add("direct_connections", &options->direct_connections,
          "Let libassent send their busiest calls to `listen` without gRPC, which saves processor "
          "time (docs/internals/direct-connections.md).");
  set.Add(
      "voter_listen", &options->voter_listen,
      "Where other agents ask for its votes in three-phase commits while no coordinator leads, "
      "HOST:PORT, such as 127.0.0.1:7411. Anything but loopback needs certificates. Empty: this "
      "agent takes part in none.");
  set.Add("voter_address", &options->voter_address,
          "How the other agents reach voter_listen, HOST:PORT; empty: as it stands there.");
  tls::AddTlsOptions(set, &options->tls);
  set.Add("tls_server_name", &options->tls_server_name,
          "Name that the coordinators' certificates must carry, whatever address they are dialled "
          "by. Empty: the host that is dialled.")
      .NamesWhatOthersMade();
  set.Add("sessions_max", &options->sessions_max,
          "Database connections for branches, of each resource; so many branches can be open at "
          "once. Keep it below the connections that the database allows.")
      .Between(1, 1'000)
      .Unit("sessions");
  set.Add("finish_sessions", &options->finish_sessions,
          "Database connections kept for committing and rolling back, of each resource. More help "
          "only when commits wait for the database's disk.")
      .Between(1, 64)
      .Unit("sessions");
  set.Add("address_check_interval_ms", &options->address_check_interval,
          "How often a new connection is opened to each database, to notice that its address leads "
          "to another primary while the old one still accepts writes.")
      .Between(50, 600'000);
  set.Add("recovery_scan_interval_ms", &options->recovery_scan_interval,
          "How often each database is asked for prepared branches; a tenth as often while the "
          "agent works off 1,000 decided ones or more.")
      .Between(50, 600'000);
  set.Add("inquiry_age_ms", &options->inquiry_age,
          "A prepared branch that waits longer is asked about at the coordinator. Trades questions "
          "against delay; nothing is ever decided by age.")
      .Between(50, 600'000);
  set.Add("lock_timeout_ms", &options->lock_timeout,
          "How long a statement waits for a lock unless Open says otherwise, or the database's own "
          "limit is shorter. Keep it below the "
          "transactions' deadline.")
      .Between(1, 3'600'000);
  set.Add(
      "find_deadlocks", &options->find_deadlocks,
      "Ask a database who waits for whose locks while work there takes longer than 0.2 s, so that "
      "a deadlock with other databases ends at once. Otherwise it lasts until lock_timeout_ms or "
      "a deadline.");
  set.Add("finish_grace_ms", &options->finish_grace,
          "After an abort: how long an application that ends its branches itself (app-held, "
          "FINISHER_APP) may take to roll back on its own session, where the database ties the "
          "branch to it. Then the agent kills that connection and rolls back.")
      .Between(1, 600'000);
  set.Add("log_level", &options->log_level, "What is logged to standard error.")
      .OneOf({"debug", "info", "warning", "error"});
  set.Add("log_format", &options->log_format,
          "How lines are logged to standard error: \"text\" for people, \"json\" (one object a "
          "line) for programs that collect logs.")
      .OneOf({"text", "json"});
  set.Add("repin", &options->repin,
          "Accept once that the coordinators belong to another cluster, or to a group that was "
          "restored or set up anew. Give it for one start, as the flag --repin, once every node of "
          "the group before has been stopped for good. What was prepared under that group is asked "
          "about again: the restored one commits what its backup had decided, and reports the rest "
          "to an operator.");
  set.AddTables<ResourceOptions>(
      "resource", &options->resources,
      "One database that this agent serves; repeat the table for more.",
      [](ResourceOptions& row, OptionSet& fields) {
        fields.Add("name", &row.name, "The resource's name, as services use it in Open.")
            .Required("orders_pg");
        fields
            .Add("url", &row.url,
                 std::string("The database as a URL, such as ") + adapters::kExampleUrl +
                     " (docs/guides/databases.md). The keys below may supply the parts that it "
                     "omits.")
            .Secret();
        fields.Add("url_env", &row.url_env, "Instead: the environment variable that holds the URL.")
            .NamesEnvironment();
        fields.Add("kind", &row.kind, "Which database it is.").OneOf(adapters::KindNames());
        fields
            .Add("host", &row.host,
                 "Name or address, or the path of the unix socket, as the database's own clients "
                 "take it: a directory or a file.")
            .Path();
        fields.Add("port", &row.port, "0: the database's default port.").Between(0, 65'535);
        fields
            .Add("database", &row.database,
                 "The database to work in. Required unless the URL names it.")
            .NamesWhatOthersMade();
        fields
            .Add("user", &row.user,
                 "The database user that all branches run as. Required without a URL.")
            .NamesWhatOthersMade();
        fields.Add("password_file", &row.password_file,
                   "A file with the password in its first line, readable by the agent alone.");
        fields
            .Add("password_env", &row.password_env,
                 "Instead: the environment variable that holds the password.")
            .NamesEnvironment();
        fields.Add("tls_ca_file", &row.tls_ca_file,
                   "Set: TLS to the database, verified against this CA, or no connection.");
        fields.Add("identity", &row.identity,
                   "For a server that has no identity of its own: a text that names its data for "
                   "good.");
        fields.Add("witness", &row.witness,
                   "For a server that does not remember how a branch has ended: each that writes "
                   "also writes a row into the table assent_witness, which tells whether it has "
                   "committed if a person ends it by hand.");
        fields.Add("queries", &row.queries,
                   "Whether `assentctl ask`, and who else may call the coordinator, can read what "
                   "its user can read.");
        fields.Add(
            "replicas", &row.replicas,
            "Read replicas of this database, each as HOST:PORT; database, user, password and "
            "TLS are the same. They take the branches that are opened read-only, and "
            "`assentctl ask` without --consistent, which then may lack the last commits.");
        fields
            .Add("replica_lag_max_ms", &row.replica_lag_max,
                 "A replica gets no work unless it is known to have all that the primary had "
                 "committed so long ago.")
            .Between(100, 600'000);
        MarkKeysOmitted(&row);
      });
  set.AddCheck([options] {
    std::vector<std::string> problems;
    for (size_t i = 0; i < options->resources.size(); ++i) {
      if (Status resolved = ResolveUrl(&options->resources[i]); !resolved.ok()) {
        problems.push_back("resource[" + std::to_string(i) + "]: " + resolved.message());
      }
    }
    return problems;
  });
  set.AddCheck([options] { return ValidateOptions(*options); });
}

namespace {

void CheckReplicas(const ResourceOptions& resource, const std::string& where,
                   std::vector<std::string>* problems) {
  if (resource.replicas.size() > kReplicasMax) {
    problems->push_back(where + ".replicas has " + std::to_string(resource.replicas.size()) +
                        " entries: give at most " + std::to_string(kReplicasMax));
  }
  std::set<std::string> seen;
  for (const std::string& address : resource.replicas) {
    const std::string entry = where + ".replicas has \"" + address + "\"";
    const std::optional<net::HostPort> at = net::SplitHostPort(address);
    if (!net::CheckDialAddress("replicas", address).ok()) {
      problems->push_back(entry + ": write HOST:PORT or [IPv6]:PORT, such as 10.0.0.14:5432");
    } else if (!seen.insert(address).second) {
      problems->push_back(entry + " twice: name each replica once");
    } else if (at->host == resource.host && at->port == std::to_string(resource.port)) {
      problems->push_back(entry +
                          ", which is the resource's own host and port: leave it out, the "
                          "primary takes the reads that no replica does");
    }
  }
}

void CheckResource(const ResourceOptions& resource, size_t index, std::set<std::string>* names,
                   std::vector<std::string>* problems) {
  const std::string where = "resource[" + std::to_string(index) + "]";
  if (!resource.name.empty() && !IsResourceName(resource.name)) {
    problems->push_back(where + ".name is \"" + resource.name +
                        "\": give it a small letter, then small letters, digits or _, at most 32 "
                        "in all");
  }
  if (!resource.name.empty() && !names->insert(resource.name).second) {
    problems->push_back(where + ".name \"" + resource.name +
                        "\" stands twice: give each resource a name of its own");
  }
  if (resource.host.empty()) {
    problems->push_back(where + ".host is empty: give a name, an address, or a unix socket");
  }
  if (!resource.password_file.empty() && !resource.password_env.empty()) {
    problems->push_back(where + ": password_file and password_env are both given: keep one");
  } else if (auto password = ReadPassword(resource); !password.ok()) {
    problems->push_back(where + ": " + password.status().message());
  }
  const adapters::Kind* kind = adapters::FindKind(resource.kind);
  if (resource.witness && kind != nullptr && kind->remembers_ended) {
    problems->push_back(where + ".witness is true, and " + std::string(kind->product) +
                        " needs none, since it remembers how each branch has ended: leave it out");
  }
  if (!resource.tls_ca_file.empty() && ::access(resource.tls_ca_file.c_str(), R_OK) != 0) {
    problems->push_back(where + ".tls_ca_file is \"" + resource.tls_ca_file +
                        "\": " + std::strerror(errno));
  }
  CheckReplicas(resource, where, problems);
}

void CheckVoterOptions(const Options& options, std::vector<std::string>* problems) {
  if (options.voter_listen.empty()) {
    if (!options.voter_address.empty()) {
      problems->push_back("voter_address is \"" + options.voter_address +
                          "\", and voter_listen is empty: say where to listen, too");
    }
    return;
  }
  Status status =
      rpc::CheckListenAddress("voter_listen", options.voter_listen, !options.tls.empty());
  const bool given = !options.voter_address.empty();
  if (status.ok()) {
    status = net::CheckDialAddress(given ? "voter_address" : "voter_listen",
                                   given ? options.voter_address : options.voter_listen);
  }
  if (!status.ok()) problems->push_back(status.message());
}

}  // namespace

std::vector<std::string> ValidateOptions(const Options& options) {
  std::vector<std::string> problems;
  if (options.agent_id.size() > kAgentIdBytesMax) {
    problems.push_back("agent_id has " + std::to_string(options.agent_id.size()) +
                       " bytes: at most " + std::to_string(kAgentIdBytesMax));
  }
  if (options.coordinators.empty()) {
    problems.push_back("coordinators is empty: give every coordinator node as host:port");
  }
  for (const std::string& coordinator : options.coordinators) {
    if (Status s = net::CheckDialAddress("coordinators: entry", coordinator); !s.ok()) {
      problems.push_back(s.message());
    }
  }
  if (Status status = rpc::CheckListenAddress("listen", options.listen, !options.tls.empty());
      !status.ok()) {
    problems.push_back(status.message());
  }
  if (Status pages = http::CheckAddress("http_listen", options.http_listen, !options.tls.empty());
      !pages.ok()) {
    problems.push_back(pages.message());
  }
  if (Status api = http::CheckAddress("api_listen", options.api_listen, !options.tls.empty());
      !api.ok()) {
    problems.push_back(api.message());
  }
  CheckVoterOptions(options, &problems);
  if (!options.tls.empty()) {
    for (std::string& problem : tls::CheckTlsFiles(options.tls, tls::Side::kServer)) {
      problems.push_back(std::move(problem));
    }
    if (options.tls.ca_file.empty()) {
      problems.push_back("tls_ca_file is empty: the agent needs it to trust its coordinators");
    }
  }
  if (options.resources.empty()) {
    problems.push_back("no [[resource]] is given: name at least one database to serve");
  }
  if (options.resources.size() > kResourcesMax) {
    problems.push_back(std::to_string(options.resources.size()) + " resources are given: at most " +
                       std::to_string(kResourcesMax) +
                       " in one agent; serve the others by another");
  }
  std::set<std::string> names;
  for (size_t i = 0; i < options.resources.size(); ++i) {
    CheckResource(options.resources[i], i, &names, &problems);
  }
  return problems;
}

Result<std::string> ReadPassword(const ResourceOptions& resource) {
  if (!resource.password_env.empty()) {
    const char* value = std::getenv(resource.password_env.c_str());
    if (value == nullptr) {
      return FailedPrecondition("password_env names " + resource.password_env +
                                ", which is not set in the environment");
    }
    return WithoutLineEnd(value);
  }
  if (resource.password_file.empty()) return resource.url_password;
  Result<std::string> text = ReadPrivateFile("password_file", resource.password_file);
  if (!text.ok()) return text.status();
  // Spaces belong to it. Behind the first line there may be notes.
  std::string password = WithoutLineEnd(text->substr(0, text->find('\n')));
  if (password.empty() && (text->empty() || text->find_first_not_of("\r\n") != std::string::npos)) {
    return FailedPrecondition("password_file " + resource.password_file +
                              ": its first line is empty; write the password there");
  }
  return password;
}

}  // namespace assent::agent
