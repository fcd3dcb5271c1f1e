#include "coordinator/server/config/options.h"

#include "base/http/http_server.h"
#include "base/ids.h"
#include "base/rpc/listener.h"
#include "coordinator/server/config/first_members.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {
namespace {

constexpr uint64_t kDayMs = 24 * 3'600'000ull;

void DescribeIdentity(OptionSet& set, Options& o) {
  set.Add("cluster", &o.cluster,
          "Name of the cluster: it stands in every gtrid, so it must differ from that of every "
          "other cluster that uses the same databases. A letter, then up to 15 of a-z, 0-9, '-'.")
      .Required("example");
  set.Add(
         "node_id", &o.node_id,
         "Number of this node in its group. Never given to another node, nor to this one after its "
         "data_dir was lost.")
      .Between(1, 1'000'000);
  set.Add("engine", &o.engine,
          "Where the decision log is kept: \"raft\" in the data_dir of each node, \"etcd\" in an "
          "etcd that is there already, and then nodes keep nothing (docs/operations/engines.md).")
      .OneOf({"raft", "etcd"});
  set.Add("data_dir", &o.data_dir,
          "Where the decision log lives, such as /var/lib/assent/assentd. Needs a disk that keeps "
          "what it has forced; losing it loses the outcomes of unfinished transactions. Required "
          "with engine = \"raft\", unused with \"etcd\".");
  set.Add("listen", &o.listen,
          "Address for clients and agents, HOST:PORT. Anything but loopback needs certificates.")
      .Path();
  set.Add("http_listen", &o.http_listen,
          "Address of /metrics and /healthz, HOST:PORT; empty or port 0: none. HTTPS if there are "
          "certificates; without them only loopback.");
  set.Add("api_listen", &o.api_listen,
          "Address of the calls over HTTP with JSON (docs/guides/http.md), HOST:PORT, such as "
          "127.0.0.1:7403. HTTPS if there are certificates; without them only loopback. Empty or "
          "port 0: none.");
  set.Add("bare_error_details", &o.bare_error_details,
          "Send the details of gRPC errors as a bare ErrorDetail, not inside a google.rpc.Status: "
          "for programs with stubs of their own that read them so (docs/guides/client.md).");
  set.Add("direct_connections", &o.direct_connections,
          "Let libassent and agents send their busiest calls to `listen` without gRPC, which saves "
          "processor time (docs/internals/direct-connections.md).");
  rpc::AddTlsOptions(set, &o.tls);
  set.Add("peer_listen", &o.peer_listen,
          "Address for the other nodes of the group, HOST:PORT, such as 127.0.0.1:7401. Anything "
          "but loopback needs certificates. Empty: a group of one that no node can join.");
  set.Add("peer_address", &o.peer_address,
          "How the other nodes reach peer_listen, HOST:PORT; empty: as it stands there.");
  set.Add("address", &o.address,
          "How clients and agents reach `listen`, HOST:PORT; empty: as it stands there.");
  set.Add("three_phase", &o.three_phase,
          "Lets transactions choose three-phase commit at Begin. Set it on every node once all of "
          "the group know this option: an older one can't read the records, and stops.");
  set.Add("audit", &o.audit,
          "Keeps what operators do in the group's log, for assentctl audit, and lets them pause "
          "resources. A group does so anyway if no older version set it up. Otherwise set this on "
          "every node once all of the group know it: an older one can't read the records, and "
          "stops.");
  set.Add("locks", &o.locks,
          "Lets services take named locks. As for audit: only a group that an older version set up "
          "needs it.");
  set.Add(
         "record_set", &o.record_set,
         "Which log records the group may write. 0: the newest, once every member has said that it "
         "reads them. 1: only those of the previous release, so that a downgrade stays possible; "
         "the resource catalog is not stored. 2: the newest, even if a member can't be asked.")
      .Between(0, kRecordSet);
  set.Add("named_operators", &o.named_operators,
          "Operators without a name may not use assentctl forget or change members either. Off, so "
          "that scripts of older versions work, which have none.");
  set.Add("two_person", &o.two_person,
          "assentctl resolve ends branches only after a second operator has asked for the same. "
          "The same on every node of a group.");
  set.Add("groups", &o.groups,
          "Groups of coordinators on the same nodes, each with a leader and a log of its own "
          "(docs/operations/scaling.md). So many are made if there are fewer; assentctl groups "
          "retires some. "
          "Set "
          "it on every node once all of them, and the agents, know this option: an older one can't "
          "read the record, and stops.")
      .Between(1, Drivers::kGroupsMax)
      .Unit("groups");
  set.Add("members", &o.members,
          "The first members of the group, the same list on each of them, for --bootstrap: "
          "\"ID=PEER_ADDRESS,ADDRESS\" each. Empty: this node alone. Later members are added with "
          "assentctl member add; this list is not read again.");
  set.Add("cluster_uuid", &o.cluster_uuid,
          "What tells this cluster from every other, 36 characters as uuidgen makes them. Needed, "
          "the same on every member, where `members` has several; drawn by --bootstrap where it "
          "has one.");
  set.Add("group_incarnation", &o.group_incarnation,
          "Of a group that was restored from a backup: what assentctl status shows as its "
          "incarnation. --join needs it there, so that no node of the group before is taken for "
          "one of this. Empty: the group was never restored.");
  set.Add("join", &o.join,
          "Initialise the empty data_dir as that of a new member, which has been or will be added "
          "with assentctl member add, and exit. Give it once, as the flag --join, never in the "
          "file.");
  set.Add("bootstrap", &o.bootstrap,
          "Initialise the empty data_dir (with engine = \"etcd\": the prefix) as a new group, and "
          "exit. Give it once, as the flag --bootstrap, never in the file.");
  set.Add("restore", &o.restore,
          "Initialise the empty data_dir as the first member of a group that goes on from this "
          "backup (with engine = \"etcd\": make that group in etcd), the path of a file that "
          "assentctl backup saved, of either engine, and exit. Give it once, as the flag "
          "--restore FILE, never in the file.")
      .Path();
  set.Add("log_level", &o.log_level, "Least severe lines that are logged.")
      .OneOf({"debug", "info", "warning", "error"});
  set.Add("log_format", &o.log_format,
          "How lines are logged to standard error: \"text\" for people, \"json\" (one object a "
          "line) for programs that collect logs.")
      .OneOf({"text", "json"});
  DescribeTracingOptions(set, o.tracing);
}

void DescribeLimits(OptionSet& set, Options& o) {
  set.Add("live_transactions_max", &o.live_transactions_max,
          "Transactions begun and not decided; beyond it Begin answers RESOURCE_EXHAUSTED. Clients "
          "that have less than an equal share of it may take a tenth more.")
      .Between(1, 1'000'000)
      .Unit("transactions");
  set.Add("queue_max", &o.queue_max,
          "Calls that may wait for the driver thread; beyond it they answer RESOURCE_EXHAUSTED.")
      .Between(16, 1'000'000)
      .Unit("calls");
  set.Add("agents_max", &o.agents_max, "Agents that may be connected.")
      .Between(1, 10'000)
      .Unit("agents");
  set.Add("client_keys_max", &o.client_keys_max,
          "Client keys kept; beyond it Begin with a key answers RESOURCE_EXHAUSTED, none is "
          "forgotten early. The same on every node of a group.")
      .Between(1, 100'000'000)
      .Unit("keys");
  set.Add("message_bytes_max", &o.message_bytes_max, "Largest message that is received.")
      .Between(64 << 10, 64 << 20)
      .Unit("bytes");
}

void DescribeTimes(OptionSet& set, Options& o) {
  set.Add("transaction_timeout_ms", &o.transaction_timeout,
          "Time from Begin within which Commit must arrive, where Begin names none.")
      .Between(10, kDayMs);
  set.Add("transaction_timeout_max_ms", &o.transaction_timeout_max,
          "Longest time that Begin may ask for.")
      .Between(10, kDayMs);
  set.Add("client_grace_ms", &o.client_grace,
          "A service whose connections broke, and that has not come back for so long, is taken for "
          "dead: what it has not asked to commit is rolled back. 0: only at its deadline.")
      .Between(0, 600'000);
  set.Add("join_wait_ms", &o.join_wait,
          "How long Commit waits for a called service that has joined the transaction and has not "
          "finished. Then the transaction aborts.")
      .Between(100, 600'000);
  set.Add("strict_joins", &o.strict_joins,
          "Also abort if a C++ service still holds the object of Client::Join(context) at Commit. "
          "Off, that aborts only if the service has disconnected, because older programs may keep "
          "the object after their work is complete.");
  set.Add("lock_lease_ms", &o.lock_lease,
          "A service that has named locks and is silent for so long loses them to those who wait. "
          "The same on every node of a group.")
      .Between(500, 600'000);
  set.Add("prepare_timeout_ms", &o.prepare_timeout,
          "How long Commit waits for the votes of agents before the transaction is aborted.")
      .Between(10, 600'000);
  set.Add("apply_wait_ms", &o.apply_wait,
          "How long Commit waits, once it is decided, for every database to apply it; then it "
          "answers COMMITTED with the branches that are pending.")
      .Between(0, 600'000);
  set.Add("finish_grace_ms", &o.finish_grace,
          "How long a branch that the application commits by itself (FINISHER_APP) is left to it "
          "after the decision; without its report the agent does it then. Where a prepared branch "
          "is "
          "tied to its session, that ends the application's connection.")
      .Between(10, 600'000);
  set.Add("resend_interval_ms", &o.resend_interval,
          "After how long an unanswered COMMIT is sent to the agent again; each time twice as "
          "late.")
      .Between(10, 600'000);
  set.Add("resend_interval_max_ms", &o.resend_interval_max, "The latest that it is sent again.")
      .Between(10, 3'600'000);
  set.Add("link_silence_max_ms", &o.link_silence_max,
          "An agent that is silent for so long (heartbeats flow every 300 ms) is taken for gone.")
      .Between(1'000, 60'000);
  set.Add("election_timeout_ms", &o.election_timeout,
          "A node that hears no leader for this long, up to twice as long, stands for election; a "
          "leader that hears no majority for this long steps down. The same on every node. Keep it "
          "well above the round trip between nodes and the time that the disk takes to force.")
      .Between(50, 60'000);
  set.Add("transfer_drain_ms", &o.transfer_drain,
          "When a leader is stopped: how long live transactions may take to end before it hands "
          "the lead over.")
      .Between(0, 600'000);
  set.Add("tick_interval_ms", &o.tick_interval,
          "The step in which retention is counted; each costs one small record.")
      .Between(100, 3'600'000);
  set.Add("outcome_retention_ms", &o.outcome_retention,
          "How long the outcome of a finished transaction is remembered; later it is EXPIRED. The "
          "same on every node of a group.")
      .Between(60'000, 366 * kDayMs);
  set.Add("client_key_retention_ms", &o.client_key_retention,
          "How long a client key of a committed transaction is remembered. The same on every node "
          "of a group. Where an older version set the group up, leave this and tick_interval_ms as "
          "they are: a restart applies them to what was decided before, too.")
      .Between(1'000, 366 * kDayMs);
}

void DescribeLog(OptionSet& set, Options& o) {
  set.Add("segment_bytes", &o.segment_bytes, "Size of a log file, made ahead.")
      .Between(64 << 10, 1 << 30)
      .Unit("bytes");
  set.Add("snapshot_log_bytes", &o.snapshot_log_bytes,
          "A snapshot is written, and older log files dropped, after so much log. Less shortens a "
          "start, more saves writing.")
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
  std::vector<std::string> problems;
  if (!o.cluster.empty() && !IsClusterName(o.cluster)) {
    problems.push_back("cluster = '" + o.cluster +
                       "': must be a letter, then up to 15 of a-z, 0-9, '-'");
  }
  if (Status listen = rpc::CheckListenAddress("listen", o.listen, !o.tls.empty()); !listen.ok()) {
    problems.push_back(listen.message());
  }
  if (Status pages = http::CheckAddress("http_listen", o.http_listen, !o.tls.empty());
      !pages.ok()) {
    problems.push_back(pages.message());
  }
  if (Status api = http::CheckAddress("api_listen", o.api_listen, !o.tls.empty()); !api.ok()) {
    problems.push_back(api.message());
  }
  for (std::string& problem : rpc::CheckTlsFiles(o.tls, rpc::Side::kServer)) {
    problems.push_back(std::move(problem));
  }
  if (UsesEtcd(o)) {
    for (std::string& problem : CheckEtcdOptions(o)) problems.push_back(std::move(problem));
  } else if (o.data_dir.empty()) {
    problems.push_back(
        "data_dir is empty: with engine = \"raft\" say where the decision log lives, such as "
        "/var/lib/assent/assentd");
  }
  if (o.groups > 1 && o.three_phase) {
    problems.push_back("groups = " + std::to_string(o.groups) +
                       ": with three_phase = true there is one; leave it at 1");
  }
  for (auto& problem : CheckTracingOptions(o.tracing)) problems.push_back(std::move(problem));
  for (std::string& problem : CheckGroupOptions(o)) problems.push_back(std::move(problem));
  if (o.transaction_timeout > o.transaction_timeout_max) {
    problems.push_back("transaction_timeout_ms = " + std::to_string(o.transaction_timeout.count()) +
                       " is more than transaction_timeout_max_ms = " +
                       std::to_string(o.transaction_timeout_max.count()));
  }
  if (o.resend_interval > o.resend_interval_max) {
    problems.push_back(
        "resend_interval_ms = " + std::to_string(o.resend_interval.count()) +
        " is more than resend_interval_max_ms = " + std::to_string(o.resend_interval_max.count()));
  }
  // What is alive must never be forgotten.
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
  limits.three_phase = o.three_phase;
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
  return limits;
}

}  // namespace assent::coordinator
