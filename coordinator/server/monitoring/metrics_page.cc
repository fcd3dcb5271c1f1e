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
    "group_start",  "decision",     "end",          "heuristic",  "forget",
    "tick",         "quorum_begin", "quorum_asked", "abort",      "operator_act",
    "lock_changes", "more_groups",  "open_groups",  "keys_moved", "group_note",
    "record_set",   "catalog",      "drain",        "backup"};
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
  auto phases = page.Histograms(
      "assent_phase_seconds",
      "Time of transactions by phase: work until Commit; prepare and apply of each resource's "
      "branches; decide, which is the log's.");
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
                            "How long the oldest of them has waited since its decision.");
  const MonotonicTime now = SystemClock().Now();
  metrics.in_doubt_since.ForEach([&](const std::string& resource, int64_t since) {
    const Duration age = since == 0 ? Duration{} : now.time_since_epoch() - Duration(since);
    // The driver's clock may have been read a moment later than ours.
    oldest.Series({{"resource", resource}},
                  std::max(0.0, std::chrono::duration<double>(age).count()));
  });
}

void ExposeAgents(const DriverMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_agents_connected", "Agents that have a link to this node.")
      .Series({}, metrics.agents);
  auto serving =
      page.Gauges("assent_resource_agents", "Agents that have a link to this node, by resource.");
  metrics.agents_of.ForEach([&](const std::string& resource, int64_t agents) {
    const bool removed = agents < 0;
    if (!removed) serving.Series({{"resource", resource}}, static_cast<double>(agents));
  });
  auto refused = page.Counters("assent_agents_refused_total",
                               "Links of agents that this node has refused, by code.");
  for (const Code code : {Code::kInvalidArgument, Code::kAlreadyExists, Code::kResourceExhausted,
                          Code::kFailedPrecondition}) {
    refused.Series({{"code", LowerCase(CodeName(code))}},
                   metrics.agents_refused[static_cast<size_t>(code)]);
  }
}

void ExposeTransactions(const DriverMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_transactions_begun_total", "Transactions that Begin gave a gtrid.")
      .Series({}, metrics.begun);
  page.Counters("assent_transactions_unused_total",
                "Transactions that a client had begun ahead, with a Commit, and gave back unused.")
      .Series({}, metrics.unused);
  page.Counters("assent_transactions_total",
                "Transactions that were settled; unknown: alive when leadership was lost.")
      .Series({{"outcome", "committed"}}, metrics.committed)
      .Series({{"outcome", "read_only"}}, metrics.read_only)
      .Series({{"outcome", "aborted"}}, metrics.aborted)
      .Series({{"outcome", "unknown"}}, metrics.unknown);
  auto aborted = page.Counters("assent_transactions_aborted_total", "Aborts by their cause.");
  for (const AbortCause cause : kCauses) {
    aborted.Series({{"cause", LowerCase(AbortCauseName(cause))}},
                   metrics.aborted_by_cause[static_cast<size_t>(cause)]);
  }
  page.Counters("assent_three_phase_ballots_total",
                "Times that this node asked the voters of a three-phase commit anew, in a higher "
                "ballot than the first.")
      .Series({}, metrics.ballots);
  page.Gauges("assent_transactions_in_flight", "Begun and not settled.").Series({}, metrics.live);
  page.Gauges("assent_transactions_unfinished",
              "Committed, and END is not on record: some branch is not done, or END waits for its "
              "batch.")
      .Series({}, metrics.unfinished);
  ExposeInDoubt(metrics, page);
  page.Gauges("assent_heuristic_transactions",
              "Transactions with a heuristic outcome that nobody has settled and forgotten yet.")
      .Series({},
              static_cast<double>(metrics.heuristic_unfinished.value() + metrics.strays.value()));
  page.Counters("assent_heuristic_outcomes_total", "Heuristic outcomes put on record, by branch.")
      .Series({{"kind", "rollback"}},
              metrics.heuristics[static_cast<size_t>(BranchEnd::kHeuristicRollback)])
      .Series({{"kind", "commit"}},
              metrics.heuristics[static_cast<size_t>(BranchEnd::kHeuristicCommit)])
      .Series({{"kind", "hazard"}}, metrics.heuristics[static_cast<size_t>(BranchEnd::kHazard)]);
  page.Histograms("assent_commit_seconds",
                  "From Commit to the durable decision: votes and log; only where a branch wrote.")
      .Series({}, metrics.commit_seconds);
  page.Histograms("assent_apply_seconds",
                  "From the decision until every database has confirmed its branch.")
      .Series({}, metrics.apply_seconds);
  ExposePhases(metrics.phases, page);
}

}  // namespace

void Expose(const DriverMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_build_info", "1; the label tells the version that runs.")
      .Series({{"version", std::string(Version())}}, 1);
  page.Gauges("assent_leader", "1: this node leads, and has read its log; only then it serves.")
      .Series({}, metrics.leading);
  page.Gauges("assent_term", "The term of the log, as this node knows it.")
      .Series({}, metrics.term);
  ExposeAgents(metrics, page);
  ExposeTransactions(metrics, page);
  page.Gauges("assent_locks_held", "Named locks that somebody holds.")
      .Series({}, metrics.locks_held);
  page.Gauges("assent_lock_waiters", "Calls that wait for a named lock, or for news of one.")
      .Series({}, metrics.lock_waiters);
  page.Counters("assent_lock_leases_ended_total",
                "Clients that lost their named locks, as they were silent for lock_lease_ms.")
      .Series({}, metrics.leases_ended);
  auto proposals = page.Counters("assent_log_proposals_total",
                                 "Records that this node proposed to the log, by kind.");
  for (size_t kind = 1; kind < std::size(kRecordKinds); ++kind) {
    proposals.Series({{"kind", kRecordKinds[kind]}}, metrics.proposals[kind]);
  }
}

void Expose(const LogMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_log_forced_writes_total",
                "Forced writes of the log: each makes all records durable that had gathered.")
      .Series({}, metrics.forced_writes);
  page.Counters("assent_log_records_total", "Records that they made durable.")
      .Series({}, metrics.records);
  page.Counters("assent_log_bytes_total", "Bytes that they made durable.")
      .Series({}, metrics.bytes);
  page.Histograms("assent_log_fsync_seconds", "How long the disk took to force a write.")
      .Series({}, metrics.fsync_seconds);
}

void Expose(const GroupMetrics& metrics, metrics::Page& page) {
  page.Gauges("assent_voters", "Nodes of the group that have a vote.").Series({}, metrics.voters);
  page.Gauges("assent_voters_reachable",
              "Voters that answer the leader, itself included; 0 on a node that does not lead.")
      .Series({}, metrics.voters_reachable);
  page.Gauges("assent_peer_lag_entries",
              "Entries of the log that the peer has not confirmed to the leader; 0 on a node that "
              "does not lead.")
      .Series("peer", metrics.lag);
}

void Expose(const RefusedCalls& calls, metrics::Page& page) {
  auto refused = page.Counters("assent_calls_refused_total",
                               "Calls of clients and agents that were refused, by reason.");
  // REASON_LIMIT is shown as "limit".
  const size_t prefix = std::string_view("REASON_").size();
  for (size_t reason = 0; reason < calls.by_reason.size(); ++reason) {
    const std::string name = v1::Reason_Name(static_cast<v1::Reason>(reason)).substr(prefix);
    refused.Series({{"reason", LowerCase(name)}}, calls.by_reason[reason]);
  }
}

void Expose(const SpanMetrics& metrics, metrics::Page& page) {
  page.Counters("assent_spans_total",
                "Spans of transactions, by what became of them: the collector took them, or they "
                "were dropped.")
      .Series({{"result", "sent"}}, metrics.sent)
      .Series({{"result", "dropped"}}, metrics.dropped);
}

void ExposeQueues(const DriverMetrics& metrics, size_t driver_queue, metrics::Page& page) {
  page.Gauges("assent_queue_depth", "What waits in a queue of this process.")
      .Series({{"queue", "driver"}}, static_cast<double>(driver_queue))
      .Series({{"queue", "log"}}, metrics.proposals_waiting);
}

std::vector<std::string> WhyNotServing(const DriverMetrics& metrics) {
  if (metrics.leading.value() != 0 || metrics.following.value() != 0) return {};
  const std::string term = "(term " + std::to_string(metrics.term.value()) + ")";
  if (metrics.leader_reading.value() != 0) {
    return {"this node leads " + term + " and has not read its log to the end yet"};
  }
  return {"this node does not lead, and knows of no leader " + term};
}

}  // namespace assent::coordinator
