#include "coordinator/server/config/etcd_options.h"

#include <utility>

#include "base/net/address.h"
#include "base/read_file.h"
#include "coordinator/server/config/first_members.h"
#include "coordinator/server/config/options.h"
#include "txlog/etcd/etcd_log.h"
#include "txlog/etcd/group.h"

namespace assent::coordinator {
namespace {

// gRPC would treat anything else as a host name and retry resolving it forever.
bool IsEndpoint(const std::string& text) {
  return net::CheckDialAddress("", text).ok() && text.find_first_of(" \t/@,") == std::string::npos;
}

std::string Malformed(const std::string& endpoint) {
  std::string problem = "etcd_endpoints \"" + endpoint +
                        "\": invalid address; write HOST:PORT with a port from 1 to 65535, such as "
                        "10.0.0.1:2379 or [fd00::1]:2379";
  if (endpoint.find("://") != std::string::npos) {
    problem += ", without https:// or http:// (etcd_tls_ca_file enables TLS)";
  } else if (endpoint.find(',') != std::string::npos) {
    problem += "; repeat the flag for each endpoint";
  }
  return problem;
}

// Without TLS nothing leaves this machine (base/net/address.h).
std::vector<std::string> CheckEndpoints(const EtcdOptions& o) {
  std::vector<std::string> problems;
  std::string elsewhere;
  for (const std::string& one : o.endpoints) {
    if (!IsEndpoint(one)) {
      problems.push_back(Malformed(one));
    } else if (o.tls.empty() && !net::IsLoopback(net::SplitHostPort(one)->host)) {
      elsewhere += (elsewhere.empty() ? "\"" : ", \"") + one + '"';
    }
  }
  if (!elsewhere.empty()) {
    problems.push_back("etcd_endpoints " + elsewhere +
                       ": non-loopback endpoints require TLS; set etcd_tls_ca_file (and "
                       "etcd_tls_cert_file, etcd_tls_key_file if etcd requires a client "
                       "certificate), and start etcd with --cert-file, --key-file, and https:// in "
                       "--listen-client-urls and --advertise-client-urls; without TLS only "
                       "loopback endpoints, such as 127.0.0.1:2379, are allowed");
  }
  return problems;
}

}  // namespace

void DescribeEtcdOptions(OptionSet& set, EtcdOptions& o) {
  set.Add("etcd_endpoints", &o.endpoints,
          "Addresses of some or all etcd members, each HOST:PORT, for engine = \"etcd\". If one "
          "fails, the next is used. A non-loopback address needs etcd_tls_ca_file.");
  set.Add("etcd_prefix", &o.prefix,
          "Key prefix of this group in etcd, without leading or trailing slashes. Groups with "
          "different prefixes can share one etcd. If empty, assent/CLUSTER is used.");
  set.Add("etcd_tls_ca_file", &o.tls.ca_file,
          "PEM file with the CA certificates used to verify etcd. If empty, TLS is off and only "
          "loopback endpoints are allowed.");
  set.Add("etcd_tls_cert_file", &o.tls.cert_file,
          "PEM file with the client certificate, if etcd requires one.");
  set.Add("etcd_tls_key_file", &o.tls.key_file,
          "PEM file with its unencrypted private key. Must not be readable by other users.");
  set.Add("etcd_user", &o.user,
          "etcd user with read and write access to etcd_prefix. Leave it empty if etcd "
          "authentication is off or uses the client certificate.");
  set.Add("etcd_password_file", &o.password_file,
          "File containing only the etcd password. Must not be readable by other users.");
  set.Add("etcd_lease_ms", &o.lease,
          "Duration of the leader's lease. A failed leader is replaced when its lease expires, and "
          "a leader that cannot reach etcd for this long steps down.")
      .Between(2'000, 60'000);
}

std::string EtcdPrefix(const Options& options) {
  return options.etcd.prefix.empty() ? "assent/" + options.cluster : options.etcd.prefix;
}

std::vector<std::string> CheckEtcdOptions(const Options& o) {
  std::vector<std::string> problems;
  if (o.etcd.endpoints.empty()) {
    problems.push_back("etcd_endpoints is empty: engine = \"etcd\" needs the addresses of etcd");
  }
  for (std::string& problem : CheckEndpoints(o.etcd)) problems.push_back(std::move(problem));
  if (Status s = txlog::etcd::CheckPrefix(EtcdPrefix(o)); !s.ok()) {
    problems.push_back("etcd_" + s.message());
  }
  for (const std::string& problem : tls::CheckTlsFiles(o.etcd.tls, tls::Side::kClient)) {
    problems.push_back("etcd TLS: " + problem);
  }
  if (o.etcd.user.empty() != o.etcd.password_file.empty()) {
    problems.push_back("etcd_user and etcd_password_file: set both or neither");
  }
  AddProblem(ReadEtcdPassword(o.etcd).status(), &problems);
  if (o.join) {
    problems.push_back("join: not used with engine = \"etcd\"; start the coordinator without it");
  }
  if (!o.group_incarnation.empty()) {
    problems.push_back("group_incarnation: not used with engine = \"etcd\"; remove it");
  }
  if (!o.members.empty() || !o.peer_listen.empty()) {
    problems.push_back("members, peer_listen: not used with engine = \"etcd\"; remove them");
  }
  return problems;
}

Result<std::string> ReadEtcdPassword(const EtcdOptions& o) {
  if (o.password_file.empty()) return std::string();
  Result<std::string> password = ReadPrivateFile("etcd_password_file", o.password_file);
  if (!password.ok()) return password.status();
  return WithoutLineEnd(*std::move(password));
}

Result<txlog::EtcdLogOptions> EtcdLogOptionsOf(const Options& o) {
  txlog::EtcdLogOptions log{
      .client = {.endpoints = o.etcd.endpoints, .tls = o.etcd.tls, .user = o.etcd.user},
      .prefix = EtcdPrefix(o),
      .cluster = o.cluster,
      .cluster_uuid = o.cluster_uuid,
      .address = ClientAddress(o),
      .id = o.node_id,
      .lease = o.etcd.lease,
      .snapshot_after_bytes = o.snapshot_log_bytes};
  Result<std::string> password = ReadEtcdPassword(o.etcd);
  if (!password.ok()) return password.status();
  log.client.password = *std::move(password);
  return log;
}

}  // namespace assent::coordinator
