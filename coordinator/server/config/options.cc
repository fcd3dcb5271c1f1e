#include "coordinator/server/config/options.h"

#include "base/ids.h"
#include "coordinator/core/log_features.h"
#include "coordinator/server/config/first_members.h"

namespace assent::coordinator {
namespace {

constexpr uint64_t kDayMs = 24 * 3'600'000ull;

void DescribeIdentity(OptionSet& set, Options& o) {
  set.Add("cluster", &o.cluster,
          "Cluster name. It is part of every gtrid, so it must be unique among clusters that share "
          "a database. A letter, then up to 15 of a-z, 0-9, '-'.")
      .Required("example");
  set.Add("node_id", &o.node_id,
          "ID of this node in its group. Never reuse an ID, even for the same node after its "
          "data_dir is lost.")
      .Between(1, 1'000'000);
  set.Add("engine", &o.engine,
          "Storage of the decision log: \"raft\" uses the data_dir of each node; \"etcd\" uses an "
          "existing etcd cluster, and the nodes are stateless (docs/operations/engines.md).")
      .OneOf({"raft", "etcd"});
  set.Add("data_dir", &o.data_dir,
          "Directory of the decision log, such as /var/lib/assent/assentd. The disk must honor "
          "fsync; losing the log loses the outcomes of unfinished transactions. Required with "
          "engine = \"raft\", unused with \"etcd\".");
  set.Add("listen", &o.listen,
          "Listen address for clients and agents, HOST:PORT. A non-loopback address needs TLS.")
      .Path();
  AddCommonOptions(set, o, "127.0.0.1:7403");
  set.Add("peer_listen", &o.peer_listen,
          "Listen address for the other nodes, HOST:PORT, such as 127.0.0.1:7401. A non-loopback "
          "address needs TLS. If empty, this is a single-node group that no node can join.");
  set.Add("peer_address", &o.peer_address,
          "Address advertised to the other nodes, HOST:PORT. If empty, peer_listen is used.");
  set.Add("address", &o.address,
          "Address advertised to clients and agents, HOST:PORT. If empty, `listen` is used.");
  set.Add("one_phase", &o.one_phase,
          "Allows one-phase commit for transactions that request it. With false, all of them use "
          "two phases.");
  set.Add("three_phase", &o.three_phase,
          "Allow transactions to choose three-phase commit at Begin. Set it on every node, but "
          "only after all nodes support it: an older node cannot read the records and exits.");
  set.Add("audit", &o.audit,
          "Enable the audit log (assentctl audit) and the pausing of resources. Always on unless "
          "an older version created the group. In that case set it on every node, but only after "
          "all nodes support it: an older node cannot read the records and exits.");
  set.Add(
      "locks", &o.locks,
      "Enable named locks. Like audit, it is needed only if an older version created the group.");
  set.Add("record_set", &o.record_set,
          "Log record types that the group may write. 0: the newest, once every member reports "
          "support for them. 1: only those of the previous release, which keeps a downgrade "
          "possible; the resource catalog is not stored. 2: also the catalog. 3: also the access "
          "policy. 4: also one-phase commit and compact idempotency keys. 5: also parallel commit. "
          "6: also database histories. 2 and above apply even if a member is unreachable.")
      .Between(0, kRecordSet);
  set.Add("extra_peers", &o.extra_peers,
          "Certificate names accepted on peer_listen although this node's copy of the access "
          "policy lacks them. For a node that was down while its leader was added.");
  set.Add("coordinator_tls_name", &o.coordinator_tls_name,
          "Name to verify in the certificates of other coordinators when calling their client "
          "addresses. Set it if the certificates do not list those addresses, as on Kubernetes.");
  set.Add("named_operators", &o.named_operators,
          "Also require an operator name for assentctl forget and membership changes. Off by "
          "default because scripts written for older versions pass no name.");
  set.Add("two_person", &o.two_person,
          "Make assentctl resolve wait until a second operator requests the same resolution. Must "
          "be the same on every node.");
  set.Add("groups", &o.groups,
          "Number of coordinator groups on these nodes, each with its own leader and log "
          "(docs/operations/scaling.md). Missing groups are created; use assentctl groups to "
          "retire groups. Set it on every node, but only after all nodes and agents support it: an "
          "older node cannot read the record and exits.")
      .Between(1, kGroupsMax)
      .Unit("groups");
  set.Add("members", &o.members,
          "Initial members for --bootstrap, each as \"ID=PEER_ADDRESS,ADDRESS\". Must be the same "
          "on every node. If empty, this node is the only member. Unused after bootstrap; add "
          "later members with assentctl member add.");
  set.Add("cluster_uuid", &o.cluster_uuid,
          "UUID of the cluster, as printed by uuidgen. Must be the same on every node. Needed for "
          "--join and if `members` lists several nodes; otherwise --bootstrap generates one.");
  set.Add("group_incarnation", &o.group_incarnation,
          "Incarnation of a group restored from a backup, as shown by assentctl status. --join "
          "needs it to distinguish the restored group from the previous one. Leave it empty if the "
          "group was never restored.");
  set.Add("join", &o.join,
          "Initialize an empty data_dir for a new member, then exit. Add the member with assentctl "
          "member add, before or afterwards. Use it once, as the flag --join, never in the file.");
  set.Add("bootstrap", &o.bootstrap,
          "Initialize a new group in an empty data_dir (or etcd prefix), then exit. Use it once, "
          "as the flag --bootstrap, never in the file.");
  set.Add("restore", &o.restore,
          "Restore a group from this backup file into an empty data_dir, as its first member (or "
          "into an etcd prefix), then exit. Accepts a file that assentctl backup saved from either "
          "engine. Use it once, as the flag --restore FILE, never in the file.")
      .Path();
  DescribeTracingOptions(set, o.tracing);
}

void DescribeLimits(OptionSet& set, Options& o) {
  set.Add("live_transactions_max", &o.live_transactions_max,
          "Maximum number of undecided transactions; above it, Begin returns RESOURCE_EXHAUSTED. A "
          "further 10% is available to clients that use less than an equal share.")
      .Between(1, 1'000'000)
      .Unit("transactions");
  set.Add("queue_max", &o.queue_max,
          "Maximum number of queued calls; further calls return RESOURCE_EXHAUSTED.")
      .Between(16, 1'000'000)
      .Unit("calls");
  set.Add("agents_max", &o.agents_max, "Maximum number of connected agents.")
      .Between(1, 10'000)
      .Unit("agents");
  set.Add("client_keys_max", &o.client_keys_max,
          "Maximum number of stored client keys (idempotency keys); above it, Begin with a key "
          "returns RESOURCE_EXHAUSTED. Keys are never evicted early. Must be the same on every "
          "node. 0: 20 million with engine = \"raft\", and 5 million with \"etcd\".")
      .Between(0, 100'000'000)
      .Unit("keys");
  set.Add("message_bytes_max", &o.message_bytes_max, "Maximum size of a received message.")
      .Between(64 << 10, 64 << 20)
      .Unit("bytes");
}

void DescribeTimes(OptionSet& set, Options& o) {
  set.Add("transaction_timeout_ms", &o.transaction_timeout,
          "Default transaction timeout: the time allowed from Begin to Commit.")
      .Between(10, kDayMs);
  set.Add("transaction_timeout_max_ms", &o.transaction_timeout_max,
          "Maximum transaction timeout that Begin may request.")
      .Between(10, kDayMs);
  set.Add("client_grace_ms", &o.client_grace,
          "Time allowed for a disconnected client to reconnect. After it, transactions for which "
          "it has not called Commit are rolled back. 0: wait until they time out.")
      .Between(0, 600'000);
  set.Add("join_wait_ms", &o.join_wait,
          "How long Commit waits for a joined service to finish before the transaction aborts.")
      .Between(100, 600'000);
  set.Add("strict_joins", &o.strict_joins,
          "Also abort if a C++ service still holds the result of Client::Join(context) at Commit. "
          "If off, this aborts only when the service has disconnected, because older programs may "
          "keep the object after their work is complete.");
  set.Add("lock_lease_ms", &o.lock_lease,
          "Lease duration of named locks. If a client's lease expires, its locks pass to waiting "
          "clients. Must be the same on every node.")
      .Between(500, 600'000);
  set.Add("prepare_timeout_ms", &o.prepare_timeout,
          "How long Commit waits for the agents' votes before the transaction aborts.")
      .Between(10, 600'000);
  set.Add("apply_wait_ms", &o.apply_wait,
          "How long Commit waits for all databases to apply the decision. After that it returns "
          "COMMITTED and lists the pending branches.")
      .Between(0, 600'000);
  set.Add("finish_grace_ms", &o.finish_grace,
          "Time allowed after the decision for an application to commit its own branch "
          "(FINISHER_APP) and report it. After that the agent commits it, which terminates the "
          "application's connection if the database ties prepared branches to sessions.")
      .Between(10, 600'000);
  set.Add("resend_interval_ms", &o.resend_interval,
          "Initial interval for resending an unacknowledged COMMIT to an agent. The interval "
          "doubles after each retry.")
      .Between(10, 600'000);
  set.Add("resend_interval_max_ms", &o.resend_interval_max, "Maximum COMMIT resend interval.")
      .Between(10, 3'600'000);
  set.Add("link_silence_max_ms", &o.link_silence_max,
          "Heartbeat timeout after which an agent is considered disconnected. Heartbeats are sent "
          "every 300 ms.")
      .Between(1'000, 60'000);
  set.Add("inspection_timeout_ms", &o.inspection_timeout,
          "Time that the calls which list, show and resolve in-doubt transactions wait for the "
          "databases. If you raise it, also raise the --timeout of assentctl.")
      .Between(1'000, 60'000);
  set.Add("election_timeout_ms", &o.election_timeout,
          "Raft election timeout. A follower starts an election after one to two timeouts without "
          "a leader; a leader steps down after one timeout without a quorum. Must be the same on "
          "every node. Keep it well above the network round trip and fsync latency.")
      .Between(50, 60'000);
  set.Add("transfer_drain_ms", &o.transfer_drain,
          "How long a stopping leader waits for live transactions before transferring leadership.")
      .Between(0, 600'000);
  set.Add("tick_interval_ms", &o.tick_interval,
          "Granularity of the retention periods. Each tick writes one small log record.")
      .Between(100, 3'600'000);
  set.Add("outcome_retention_ms", &o.outcome_retention,
          "Retention period for the outcome of a finished transaction; afterwards it is reported "
          "as EXPIRED. Must be the same on every node.")
      .Between(60'000, 366 * kDayMs);
  set.Add("client_key_retention_ms", &o.client_key_retention,
          "Retention period for the client key (idempotency key) of a committed transaction. Must "
          "be the same on every node. If an older version created the group, do not change this or "
          "tick_interval_ms: a restart also applies them to earlier decisions.")
      .Between(1'000, 366 * kDayMs);
}

void DescribeLog(OptionSet& set, Options& o) {
  set.Add("segment_bytes", &o.segment_bytes, "Size of each preallocated log segment.")
      .Between(64 << 10, 1 << 30)
      .Unit("bytes");
  set.Add("snapshot_log_bytes", &o.snapshot_log_bytes,
          "Amount of log after which a snapshot is written and older segments are deleted. Lower "
          "values shorten startup; higher values reduce disk writes.")
      .Between(64 << 10, uint64_t{64} << 30)
      .Unit("bytes");
}

}  // namespace

void DescribeOptions(OptionSet& set, Options& options) {
  DescribeIdentity(set, options);
  DescribeEtcdOptions(set, options.etcd);
  DescribeLimits(set, options);
  DescribeTimes(set, options);
  DescribeLog(set, options);
  set.AddCheck([&options] { return ValidateOptions(options); });
}

std::vector<std::string> ValidateOptions(const Options& o) {
  std::vector<std::string> problems = CheckCommonOptions(o);
  if (!o.cluster.empty() && !IsClusterName(o.cluster)) {
    problems.push_back("cluster = '" + o.cluster +
                       "': must be a letter, then up to 15 of a-z, 0-9, '-'");
  }
  if (UsesEtcd(o)) {
    for (std::string& problem : CheckEtcdOptions(o)) problems.push_back(std::move(problem));
  } else if (o.data_dir.empty()) {
    problems.push_back(
        "data_dir is empty: engine = \"raft\" needs a directory for the decision log, such as "
        "/var/lib/assent/assentd");
  }
  for (auto& problem : CheckTracingOptions(o.tracing)) problems.push_back(std::move(problem));
  for (std::string& problem : CheckGroupOptions(o)) problems.push_back(std::move(problem));
  if (o.transaction_timeout > o.transaction_timeout_max) {
    problems.push_back("transaction_timeout_ms = " + std::to_string(o.transaction_timeout.count()) +
                       " exceeds transaction_timeout_max_ms = " +
                       std::to_string(o.transaction_timeout_max.count()));
  }
  if (o.resend_interval > o.resend_interval_max) {
    problems.push_back(
        "resend_interval_ms = " + std::to_string(o.resend_interval.count()) +
        " exceeds resend_interval_max_ms = " + std::to_string(o.resend_interval_max.count()));
  }
  // An outcome must not expire while its transaction can still be live.
  const auto alive_max = o.transaction_timeout_max + o.prepare_timeout + o.tick_interval;
  if (o.outcome_retention < 2 * alive_max) {
    problems.push_back("outcome_retention_ms = " + std::to_string(o.outcome_retention.count()) +
                       " must be at least twice transaction_timeout_max_ms + prepare_timeout_ms + "
                       "tick_interval_ms = " +
                       std::to_string(alive_max.count()));
  }
  if (o.client_key_retention < o.tick_interval) {
    problems.push_back(
        "client_key_retention_ms = " + std::to_string(o.client_key_retention.count()) +
        " is less than tick_interval_ms = " + std::to_string(o.tick_interval.count()));
  }
  return problems;
}

Limits LimitsOf(const Options& o) {
  Limits limits;
  limits.wall_ms = [] {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<uint64_t>(now / std::chrono::milliseconds(1));
  };
  limits.link_takeover = o.link_takeover;
  limits.inspection_timeout = o.inspection_timeout;
  limits.three_phase = o.three_phase;
  limits.one_phase = o.one_phase;
  limits.audit = o.audit;
  limits.locks = o.locks;
  limits.lock_lease = o.lock_lease;
  limits.named_operators = o.named_operators;
  limits.two_person = o.two_person;
  limits.groups = static_cast<uint32_t>(o.groups);
  limits.live_transactions_max = o.live_transactions_max;
  limits.queue_max = o.queue_max;
  limits.agents_max = o.agents_max;
  limits.transaction_timeout = o.transaction_timeout;
  limits.transaction_timeout_max = o.transaction_timeout_max;
  limits.client_grace = o.client_grace;
  limits.join_wait = o.join_wait;
  limits.strict_joins = o.strict_joins;
  limits.prepare_timeout = o.prepare_timeout;
  limits.apply_wait = o.apply_wait;
  limits.finish_grace = o.finish_grace;
  limits.resend = o.resend_interval;
  limits.resend_max = o.resend_interval_max;
  limits.tick = o.tick_interval;
  auto ticks = [&](std::chrono::milliseconds time) {
    return static_cast<uint64_t>((time.count() + o.tick_interval.count() - 1) /
                                 o.tick_interval.count());
  };
  limits.table.outcome_retention_ticks = ticks(o.outcome_retention);
  limits.table.key_retention_ticks = ticks(o.client_key_retention);
  limits.table.keys_max = o.client_keys_max;
  if (o.client_keys_max == 0) {
    // Each snapshot contains all keys, and several snapshots must fit into etcd's default quota.
    limits.table.keys_max = UsesEtcd(o) ? 5'000'000 : 20'000'000;
    limits.table.unarchived_keys_max = 1'000'000;
  }
  limits.batch_result_bytes_max =
      std::min<size_t>(limits.batch_result_bytes_max, o.message_bytes_max / 2);
  return limits;
}

}  // namespace assent::coordinator
