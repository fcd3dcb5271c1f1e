// The options of assent-agent; deploy/assent-agent.toml shows them all.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "adapters/common/kinds.h"
#include "base/config/common_options.h"
#include "base/status.h"
#include "participant-agent/core/session_shares.h"
#include "participant-agent/server/config/destination_options.h"

namespace assent::agent {

// One named database: a [[resource]] table.
struct ResourceOptions {
  std::string name;
  std::string kind{adapters::kDefaultKind};
  std::string host = "localhost";
  uint32_t port = 0;  // 0: the database's default
  std::string database;
  std::string user;
  std::string password_file;
  std::string password_env;
  std::string tls_ca_file;
  std::string identity;
  bool witness = false;
  bool disposable = false;
  bool queries = true;
  std::vector<std::string> replicas;  // HOST:PORT of each.
  std::chrono::milliseconds replica_lag_max{1'000};
  std::vector<std::string> watched_replicas{};
  std::string url{};
  std::string url_env{};
  // The parts of the URL that have no key. Parsing stores its other parts in the fields above.
  std::string url_password{};
  std::map<std::string, std::string> url_parameters{};
  std::vector<std::string> url_unused{};
  std::string service_of{};    // For the resource of a [[service]]: the one that it is a copy of.
  uint32_t try_bytes_max = 0;  // For such a resource: the service's message_bytes_max.

  bool operator==(const ResourceOptions&) const = default;
};

// Whether they differ at most in the password or its source.
inline bool AreEqualButForPassword(ResourceOptions a, ResourceOptions b) {
  for (ResourceOptions* one : {&a, &b}) {
    one->url = one->url_env = one->url_password = one->password_file = one->password_env = "";
    one->url_unused.clear();
  }
  return a == b;
}

struct Options : CommonOptions {
  Options() : CommonOptions{.listen = "127.0.0.1:7410", .http_listen = "127.0.0.1:7412"} {}

  std::string agent_id;
  std::string data_dir;
  std::vector<std::string> coordinators{"127.0.0.1:7400"};
  std::string advertise;  // Empty: derived from `listen`.
  std::string batches = "auto";
  std::string voter_listen;     // Empty: no part in three-phase commits.
  std::string voter_address;    // Empty: voter_listen.
  std::string tls_server_name;  // Empty: the host that is dialled.
  uint32_t sessions_max = 64;
  Duration session_reservation = SessionShares::kRetryWindow;  // Only tests change it.
  uint32_t finish_sessions = 4;
  std::chrono::milliseconds recovery_scan_interval{1'000};
  std::chrono::milliseconds address_check_interval{2'000};
  std::chrono::milliseconds inquiry_age{2'000};
  std::chrono::milliseconds lock_timeout{5'000};
  bool find_deadlocks = true;
  std::chrono::milliseconds finish_grace{2'000};
  std::chrono::milliseconds link_silence_max{3'000};
  bool repin = false;
  std::vector<ResourceOptions> resources;
  std::chrono::milliseconds outbox_poll{50};
  std::chrono::milliseconds inbox_retention = std::chrono::days(7);
  std::vector<DestinationOptions> destinations;
  std::vector<DestinationOptions> services;
};

inline constexpr size_t kResourcesMax = 100;
inline constexpr size_t kReplicasMax = 16;  // Per resource.
inline constexpr size_t kAgentIdBytesMax = 64;

void AddOptions(OptionSet& set, Options* options);

// Returns all problems, one sentence each. Reads password and TLS files.
std::vector<std::string> ValidateOptions(const Options& options);

// The address at which clients reach an agent that has bound `port`; empty if it has no TCP
// address.
std::string AdvertisedAddress(const Options& options, int port);

// The password of a resource, from its file (first line) or environment variable, without the line
// terminator; empty if neither is given. Errors of ReadPrivateFile. FAILED_PRECONDITION: the
// first line alone is empty, or the variable is not set.
Result<std::string> ReadPassword(const ResourceOptions& resource);
// The same for the keys KEY_file and KEY_env.
Result<std::string> ReadSecret(const std::string& key, const std::string& file,
                               const std::string& variable);

// With "auto", an agent whose configuration keeps a coordinator's callers out continues to do so.
inline bool RunsBatches(const Options& options) {
  if (options.batches != "auto") return options.batches == "on";
  return !options.listen.starts_with("unix:") &&
         std::ranges::all_of(options.resources, &ResourceOptions::queries);
}

}  // namespace assent::agent
