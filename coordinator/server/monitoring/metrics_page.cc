#include "coordinator/server/monitoring/metrics_page.h"

#include <algorithm>
#include <cctype>
#include <iterator>

#include "base/clock.h"
#include "base/config/options.h"

namespace assent::coordinator {
namespace {

// The records in the order of the variant Record.
constexpr const char* kRecordKinds[] = {
    "group_start",    "decision",      "end",          "heuristic",  "forget",
    "tick",           "quorum_begin",  "quorum_asked", "abort",      "operator_act",
    "lock_changes",   "more_groups",   "open_groups",  "keys_moved", "group_note",
    "record_set",     "catalog",       "drain",        "backup",     "policy",
    "one_phase_from", "one_phase_end", "history"};
static_assert(std::size(kRecordKinds) == std::variant_size_v<Record>);

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  std::transform(lower.begin(), lower.end(), lower.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower;
}

constexpr AbortCause kCauses[] = {
    AbortCause::kClientRollback,   AbortCause::kDeadlinePassed, AbortCause::kPrepareTimeout,
    AbortCause::kAgentUnreachable, AbortCause::kBranchVotedNo,  AbortCause::kBranchLost,
    AbortCause::kPresumed,         AbortCause::kLogRefused,     AbortCause::kKeyConflict,
    AbortCause::kClientGone,       AbortCause::kDeadlock,       AbortCause::kJoinUnfinished,
    AbortCause::kSelfDeadlock};

void ExposePhases(const PhaseMetrics& metrics, metrics::Page& page) {
  auto phases = page.Histograms("assent_phase_seconds",
                                "Transaction time by phase: work, prepare, decide and apply.");
  phases.Series({{"phase", "work"}}, metrics.work).Series({{"phase", "decide"}}, metrics.decide);
  auto by_resource = [&](const char* phase, const metrics::ByLabel<metrics::Histogram>& all) {
    all.ForEachMetric([&](const std::string& resource, const metrics::Histogram& one) {
      phases.Series({{"phase", phase}, {"resource", resource}}, one);
    });
  };
  by_resource("prepare", metrics.prepare);
  by_resource("apply", metrics.apply);
}

void ExposeInDoubt(const DriverMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_in_doubt_branches",
              "Branches of committed transactions that their database has not confirmed.")
      .Series("resource", metrics.in_doubt);
  auto oldest = page.Gauges("assent_in_doubt_oldest_seconds",
                            "Time since the decision for the oldest in-doubt branch.");
  const MonotonicTime now = SystemClock().Now();
  metrics.in_doubt_since.ForEach([&](const std::string& resource, int64_t since) {
    const Duration age = since == 0 ? Duration{} : now.time_since_epoch() - Duration(since);
    // The driver's clock may have been read a moment later than ours.
    oldest.Series({{"resource", resource}},
                  std::max(0.0, std::chrono::duration<double>(age).count()));
  });
}

void ExposeAgents(const DriverMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_agents_connected", "Agents connected to this node.")
      .Series({}, metrics.agents);
  auto serving =
      page.Gauges("assent_resource_agents", "Agents connected to this node, by resource.");
  metrics.agents_of.ForEach([&](const std::string& resource, int64_t agents) {
    const bool removed = agents < 0;
    if (!removed) serving.Series({{"resource", resource}}, static_cast<double>(agents));
  });
  auto refused =
      page.Counters("assent_agents_refused_total", "Agent connections refused, by code.");
  for (const Code code : {Code::kInvalidArgument, Code::kAlreadyExists, Code::kResourceExhausted,
                          Code::kFailedPrecondition}) {
    refused.Series({{"code", LowerCase(CodeName(code))}},
                   metrics.agents_refused[static_cast<size_t>(code)]);
  }
}

void ExposeIsolation(const DriverMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_serializable_transactions_total", "Serializable transactions by outcome.")
      .Series({{"outcome", "committed"}}, metrics.serializable_committed)
      .Series({{"outcome", "conflict"}}, metrics.serializable_conflicts)
      .Series({{"outcome", "aborted"}}, metrics.serializable_aborted);
  page.Histograms("assent_barrier_seconds", "Time for which a commit barrier delayed decisions.")
      .Series({}, metrics.barrier_seconds);
}

void ExposeTransactions(const DriverMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_transactions_begun_total", "Transactions begun.").Series({}, metrics.begun);
  page.Counters("assent_transactions_unused_total",
                "Transactions begun in advance with a Commit and returned unused.")
      .Series({}, metrics.unused);
  page.Counters("assent_transactions_total",
                "Transactions by outcome; unknown if in flight when leadership was lost.")
      .Series({{"outcome", "committed"}}, metrics.committed)
      .Series({{"outcome", "read_only"}}, metrics.read_only)
      .Series({{"outcome", "aborted"}}, metrics.aborted)
      .Series({{"outcome", "unknown"}}, metrics.unknown);
  auto aborted =
      page.Counters("assent_transactions_aborted_total", "Aborted transactions, by cause.");
  for (const AbortCause cause : kCauses) {
    aborted.Series({{"cause", LowerCase(AbortCauseName(cause))}},
                   metrics.aborted_by_cause[static_cast<size_t>(cause)]);
  }
  page.Counters("assent_one_phase_commits_total", "Transactions that committed in one phase.")
      .Series({}, metrics.one_phase);
  page.Counters("assent_one_phase_unprovable_total",
                "One-phase commits whose outcome the database could not prove.")
      .Series({}, metrics.unprovable);
  page.Counters("assent_three_phase_ballots_total",
                "Three-phase commit ballots started by this node, excluding initial ballots.")
      .Series({}, metrics.ballots);
  page.Gauges("assent_transactions_in_flight", "Transactions without an outcome yet.")
      .Series({}, metrics.live);
  page.Gauges("assent_transactions_unfinished",
              "Committed transactions whose END record is not yet logged.")
      .Series({}, metrics.unfinished);
  ExposeInDoubt(metrics, page);
  page.Gauges("assent_heuristic_transactions", "Transactions with an unresolved heuristic outcome.")
      .Series({},
              static_cast<double>(metrics.heuristic_unfinished.value() + metrics.strays.value()));
  page.Counters("assent_heuristic_outcomes_total", "Heuristic branch outcomes logged, by kind.")
      .Series({{"kind", "rollback"}},
              metrics.heuristics[static_cast<size_t>(BranchEnd::kHeuristicRollback)])
      .Series({{"kind", "commit"}},
              metrics.heuristics[static_cast<size_t>(BranchEnd::kHeuristicCommit)])
      .Series({{"kind", "hazard"}}, metrics.heuristics[static_cast<size_t>(BranchEnd::kHazard)]);
  page.Histograms("assent_commit_seconds",
                  "Time from Commit to the durable decision, for transactions that wrote.")
      .Series({}, metrics.commit_seconds);
  page.Histograms("assent_apply_seconds",
                  "Time from the decision until every database has confirmed its branch.")
      .Series({}, metrics.apply_seconds);
  ExposePhases(metrics.phases, page);
  ExposeIsolation(metrics, page);
}

}  // namespace

void Expose(const DriverMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_build_info", "Always 1; the label is the running version.")
      .Series({{"version", std::string(Version())}}, 1);
  page.Gauges("assent_leader", "1 if this node is the leader and has replayed its log.")
      .Series({}, metrics.leading);
  page.Gauges("assent_term", "Current term of the log on this node.").Series({}, metrics.term);
  ExposeAgents(metrics, page);
  ExposeTransactions(metrics, page);
  page.Gauges("assent_locks_held", "Named locks currently held.").Series({}, metrics.locks_held);
  page.Gauges("assent_lock_waiters", "Calls waiting for or watching a named lock.")
      .Series({}, metrics.lock_waiters);
  page.Counters("assent_lock_leases_ended_total",
                "Clients whose named locks expired after lock_lease_ms.")
      .Series({}, metrics.leases_ended);
  auto proposals = page.Counters("assent_log_proposals_total",
                                 "Records that this node proposed to the log, by kind.");
  for (size_t kind = 1; kind < std::size(kRecordKinds); ++kind) {
    proposals.Series({{"kind", kRecordKinds[kind]}}, metrics.proposals[kind]);
  }
}

void Expose(const LogMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_log_forced_writes_total", "Log fsyncs, one per batch of records.")
      .Series({}, metrics.forced_writes);
  page.Counters("assent_log_records_total", "Records made durable in the log.")
      .Series({}, metrics.records);
  page.Counters("assent_log_bytes_total", "Bytes made durable in the log.")
      .Series({}, metrics.bytes);
  page.Histograms("assent_log_fsync_seconds", "Latency of log fsyncs.")
      .Series({}, metrics.fsync_seconds);
}

void Expose(const GroupMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_voters", "Voting members of the group.").Series({}, metrics.voters);
  page.Gauges("assent_voters_reachable",
              "Voters reachable from the leader, including itself; 0 on other nodes.")
      .Series({}, metrics.voters_reachable);
  page.Gauges("assent_peer_lag_entries",
              "Log entries that the peer has not acknowledged to the leader; 0 on other nodes.")
      .Series("peer", metrics.lag);
}

void Expose(const RefusedCalls& calls, metrics::Page& page) {
  auto refused =
      page.Counters("assent_calls_refused_total", "Client and agent calls refused, by reason.");
  // REASON_LIMIT is shown as "limit".
  const size_t prefix = std::string_view("REASON_").size();
  for (size_t reason = 0; reason < calls.by_reason.size(); ++reason) {
    const std::string name = v1::Reason_Name(static_cast<v1::Reason>(reason)).substr(prefix);
    refused.Series({{"reason", LowerCase(name)}}, calls.by_reason[reason]);
  }
}

void Expose(const SpanMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_spans_total", "Trace spans sent to the collector or dropped.")
      .Series({{"result", "sent"}}, metrics.sent)
      .Series({{"result", "dropped"}}, metrics.dropped);
}

void ExposeQueues(const DriverMetrics& metrics, size_t driver_queue, metrics::Page& page) {
  page.Gauges("assent_queue_depth", "Items waiting in an internal queue.")
      .Series({{"queue", "driver"}}, static_cast<double>(driver_queue))
      .Series({{"queue", "log"}}, metrics.proposals_waiting);
}

std::vector<std::string> WhyNotServing(const DriverMetrics& metrics) {
  if (metrics.leading.value() != 0 || metrics.following.value() != 0) return {};
  const std::string term = "(term " + std::to_string(metrics.term.value()) + ")";
  if (metrics.leader_reading.value() != 0) {
    return {"this node is the leader " + term + " but is still replaying its log"};
  }
  return {"this node is not the leader, and no leader is known " + term};
}

}  // namespace assent::coordinator
