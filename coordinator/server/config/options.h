// The options of assentd: see `assentd --sample-config` for each one's meaning and default.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/config/common_options.h"
#include "base/rpc/credentials.h"
#include "coordinator/server/config/etcd_options.h"
#include "coordinator/server/state/limits.h"
#include "coordinator/tracing/tracing_options.h"

namespace assent::coordinator {

struct Options : CommonOptions {
  Options() : CommonOptions{.listen = "127.0.0.1:7400", .http_listen = "127.0.0.1:7402"} {}

  std::string cluster;
  uint64_t node_id = 1;
  std::string engine = "raft";
  EtcdOptions etcd;
  std::string data_dir;
  std::string peer_listen;   // Empty: a single node that others cannot join.
  std::string peer_address;  // Empty: peer_listen.
  std::string address;       // Empty: listen.
  std::vector<std::string> members;
  std::string cluster_uuid;
  std::string group_incarnation;  // Decimal. Empty unless joining a restored group.
  bool bootstrap = false;
  bool join = false;
  std::string restore;  // Path of a backup.
  bool three_phase = false;
  bool one_phase = true;
  bool audit = false;
  bool locks = false;
  uint32_t record_set = 0;  // 0: automatic.
  std::vector<std::string> extra_peers;
  std::string coordinator_tls_name;  // Empty: the host of each address.
  bool named_operators = false;
  bool two_person = false;
  uint64_t groups = 1;

  uint64_t live_transactions_max = 10'000;
  uint64_t queue_max = 20'000;
  uint64_t agents_max = 1'000;
  uint64_t client_keys_max = 0;  // 0: automatic.
  uint64_t message_bytes_max = 4 << 20;

  std::chrono::milliseconds transaction_timeout{60'000};
  std::chrono::milliseconds transaction_timeout_max{3'600'000};
  std::chrono::milliseconds client_grace{5'000};
  std::chrono::milliseconds join_wait{2'000};
  bool strict_joins = false;
  std::chrono::milliseconds lock_lease{10'000};
  std::chrono::milliseconds prepare_timeout{10'000};
  std::chrono::milliseconds apply_wait{5'000};
  std::chrono::milliseconds finish_grace{2'000};
  std::chrono::milliseconds resend_interval{2'000};
  std::chrono::milliseconds resend_interval_max{30'000};
  std::chrono::milliseconds link_silence_max{3'000};
  std::chrono::milliseconds link_takeover = Limits().link_takeover;  // Only tests change it.
  std::chrono::milliseconds inspection_timeout = Limits().inspection_timeout;
  std::chrono::milliseconds election_timeout{400};
  std::chrono::milliseconds transfer_drain{5'000};
  std::chrono::milliseconds tick_interval{60'000};
  std::chrono::milliseconds outcome_retention{std::chrono::hours(7 * 24)};
  std::chrono::milliseconds client_key_retention{std::chrono::hours(1)};

  uint64_t segment_bytes = 16 << 20;
  uint64_t snapshot_log_bytes = 64 << 20;
  TracingOptions tracing;
};

// Adds the options and their validation to `set`. `options` must outlive it.
void DescribeOptions(OptionSet& set, Options& options);

// Checks the options against each other; OptionSet checks ranges. Reads TLS and password files.
std::vector<std::string> ValidateOptions(const Options& options);

inline bool UsesEtcd(const Options& options) { return options.engine == "etcd"; }

Limits LimitsOf(const Options& options);

}  // namespace assent::coordinator
