// The services that every feature uses: a read-only view of the replica, proposals to the log,
// timers and the connected agents.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/commit/inquiry.h"
#include "coordinator/core/decision_table.h"
#include "coordinator/core/transactions/abort_streaks.h"
#include "coordinator/server/state/abort_memory.h"
#include "coordinator/server/state/agent_registry.h"
#include "coordinator/server/state/codec.h"
#include "coordinator/server/state/driver_metrics.h"
#include "coordinator/server/state/limits.h"
#include "coordinator/server/state/other_groups.h"
#include "coordinator/server/state/past_transactions.h"
#include "coordinator/server/state/timers.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

inline constexpr char kCatalogNotStored[] =
    "the resource catalog is not stored until every coordinator is upgraded and reachable; see "
    "record_set_waits in the leader's log";

// The delay before a record that the log refused is proposed again.
inline constexpr std::chrono::seconds kRefusedRetry{1};

// This node's copy of the group's state. Only the driver and its LogFollower can change it.
struct Replica {
  MonotonicTime now{};  // When the current batch of events was taken.
  Term term = 0;
  bool leader = false;
  bool own_entry_applied = false;
  MonotonicTime ready_at{};  // When the leader applied the first entry of its term.
  txlog::Group group{};
  DecisionTable table;
  txlog::Index applied_index = 0;
  Term applied_term = 0;
};

// Not thread-safe, except for Post and PostAndWake: the driver thread only.
class Node {
 public:
  using Poster = std::function<bool(Task, bool wake)>;
  using TraceSink = std::function<void(TransactionView)>;

  Node(const Limits& limits, const Codec& codec, DriverMetrics& metrics, const Replica& replica,
       Poster post)
      : limits_(limits),
        codec_(codec),
        metrics_(metrics),
        replica_(replica),
        post_(std::move(post)) {}

  // ---- Before the driver runs ----
  void Attach(txlog::DecisionLog& log) { log_ = &log; }
  void Attach(OtherGroups& others) { others_ = &others; }
  // `sink` receives each traced transaction when it ends, and must not block.
  void OnTraced(TraceSink sink) { trace_sink_ = std::move(sink); }

  // ---- Services ----
  const Limits& limits() const { return limits_; }
  const Codec& codec() const { return codec_; }
  DriverMetrics& metrics() const { return metrics_; }
  txlog::DecisionLog& log() { return *log_; }
  OtherGroups* others() const { return others_; }              // Null: there are none.
  const TraceSink& trace_sink() const { return trace_sink_; }  // Null: tracing is off.
  TimerQueue& timers() { return timers_; }
  AgentRegistry& agents() { return agents_; }
  const AgentRegistry& agents() const { return agents_; }
  AbortMemory& aborts() { return aborts_; }
  const AbortMemory& aborts() const { return aborts_; }
  // For a commit without a record whose outcome a called service may still ask for.
  void RememberCommit(const Gtrid& gtrid);
  // As AnswerClient for a transaction that is not live, but with the remembered commits.
  ClientAnswer RecordedOutcome(const Gtrid& gtrid) const;
  // Outcomes of one-phase gtrids that the log does not have yet.
  OnePhaseEnds& unlogged() { return unlogged_; }
  AbortStreaks& streaks() { return streaks_; }
  const AbortStreaks& streaks() const { return streaks_; }
  PastTransactions& past() { return past_; }
  const PastTransactions& past() const { return past_; }
  // Runs `task` as an event of the driver; see Driver::Post. False once the driver is stopping.
  bool Post(Task task) const { return post_(std::move(task), /*wake=*/false); }
  bool PostAndWake(Task task) const { return post_(std::move(task), /*wake=*/true); }

  // ---- The sequence numbers of this term's transactions ----
  uint64_t next_seq() const { return next_seq_; }
  uint64_t TakeSequenceNumber() { return next_seq_++; }
  void RestartSequence() { next_seq_ = 0; }

  // ---- The replica ----
  MonotonicTime now() const { return replica_.now; }
  Term term() const { return replica_.term; }
  bool leader() const { return replica_.leader; }
  MonotonicTime ready_at() const { return replica_.ready_at; }
  const txlog::Group& group() const { return replica_.group; }
  const DecisionTable& table() const { return replica_.table; }
  txlog::Index applied_index() const { return replica_.applied_index; }
  Term applied_term() const { return replica_.applied_term; }
  // Whether this node is leader and knows every decision of older terms.
  bool Ready() const { return leader() && replica_.own_entry_applied; }
  // Whether audit entries and labels are logged, which requires that every node can read them.
  bool KeepsActs() const { return limits_.audit || Has(LogFeature::kAudit); }
  // Group 0 holds the named locks of all groups.
  bool HasLocks() const {
    return limits_.locks || (Has(LogFeature::kLocks) && table().group()->group == 0);
  }
  bool Has(LogFeature feature) const { return RecordSet() >= MinimumRecordSet(feature); }
  uint32_t RecordSet() const { return table().group() ? table().group()->record_set : 0; }
  Tick NextTick() const;
  NodeView View() const;

  // ---- Proposals ----
  // `refused` runs if the log certainly did not take the record. With `with_next` the record waits
  // for the next one, and needs no fsync of its own.
  void Propose(
      const Record& record, Task refused = [] {}, bool with_next = false);
  // `failed` also runs if the result is in doubt.
  void ProposeIn(Term meant_for, const Record& record,
                 std::function<void(txlog::ProposalResult)> failed, bool with_next = false);
  // For the leader of another group. It is lost if the log does not take it.
  void Note(const GroupNote& note) { Propose(note); }
  // Splits the gtrids over as many notes as needed.
  void Note(GroupNote::Kind kind, const std::vector<Gtrid>& gtrids);
  // In group 0: whether the transaction is of one of the cluster's other groups.
  bool IsOfFurtherGroup(const Gtrid& gtrid) const {
    return gtrid.group != 0 && gtrid.group < table().groups() &&
           gtrid.cluster == table().group()->cluster;
  }

  // ---- Resources ----
  // The catalog, with the entries that are not in the log yet.
  std::map<std::string, CatalogResource> Resources() const;
  // One entry of Resources(); empty if there is none.
  CatalogResource CatalogEntry(const std::string& name) const;
  bool HasResource(const std::string& name) const;
  // Whether any agent has ever announced an outbox there.
  bool HasOutbox(const std::string& name) const;
  // Why Resources() may lack some, with the remedy; empty: it is complete.
  std::string WhyCatalogIncomplete() const;
  // Appends that reason, if any, as resource "*".
  void NoteCatalogGap(std::vector<UnaskedResource>* unasked) const;
  Refusal UnknownResource(const std::string& name) const;
  std::string KindOf(const std::string& resource) const;
  // The evidence for later branches of the same session; empty if the agent must query each time.
  std::string LaterEvidenceOf(const Gid& gid, const std::string& evidence,
                              const history::Stamp& stamp) const;

  std::vector<link::GroupNode> NodesToDial() const;
  std::optional<AppHeldNews> NewsOf(const std::optional<AppHeld>& app_held) const;
  std::optional<AppHeld> AppHeldOf(const std::optional<AppHeldNews>& news) const;

  // ---- Refusals: they name the leader, if it is known ----
  Refusal NotLeader(Status why, uint32_t retry_delay_ms = 100) const;
  Refusal NotLeading() const;
  // For RETRY, FOREIGN and NEVER_ISSUED.
  Refusal RefusalFor(ClientAnswer answer, const Gtrid& gtrid) const;

 private:
  const Limits& limits_;
  const Codec& codec_;
  DriverMetrics& metrics_;
  const Replica& replica_;
  const Poster post_;
  txlog::DecisionLog* log_ = nullptr;
  OtherGroups* others_ = nullptr;
  TraceSink trace_sink_;
  TimerQueue timers_;
  AgentRegistry agents_{limits_};
  AbortMemory aborts_{limits_.remembered_aborts_max};
  std::set<Position> remembered_commits_;
  AbortStreaks streaks_;
  PastTransactions past_;
  OnePhaseEnds unlogged_;
  uint64_t next_seq_ = 0;
};

}  // namespace assent::coordinator
