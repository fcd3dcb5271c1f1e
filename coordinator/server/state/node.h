// What the parts of the driver share: the node's place in its group, what the log has said, its
// agents, its timers, and the way to the log.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/decision_table.h"
#include "coordinator/core/inquiry.h"
#include "coordinator/server/driver/events.h"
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

// Not thread-safe: the driver thread only.
struct Node {
  const Limits& limits;
  const Codec& codec;
  DriverMetrics& metrics;
  // As Driver::Post and Driver::PostAndWake.
  std::function<bool(DriverEvent)> post;
  std::function<bool(DriverEvent)> post_and_wake;
  txlog::DecisionLog* log = nullptr;
  OtherGroups* others = nullptr;  // Null: there are none.

  MonotonicTime now{};  // When the events that are being handled were taken.
  TimerQueue timers{};
  AgentRegistry agents{limits};

  // ---- The lead ----
  Term term = 0;
  bool leader = false;
  bool own_entry_applied = false;
  MonotonicTime ready_at{};  // When the own entry was applied.
  uint64_t next_seq = 0;
  txlog::Group group{};

  // ---- What is known of transactions that are not alive ----
  DecisionTable table{limits.table};
  txlog::Index applied_index = 0;
  Term applied_term = 0;
  std::set<Gid> unapplied_heuristics{};  // HEUR was proposed in this term.
  AbortMemory aborts{limits.remembered_aborts_max};
  PastTransactions past{};
  // Null: no spans are made. Otherwise it hears of each transaction that has a trace to be
  // recorded, once it has ended, and must not block.
  std::function<void(TransactionView)> take_traced{};
  // Hears of every transaction that is decided. `end_follows`: its branches have yet to end, and an
  // END to be applied.
  std::function<void(const Gtrid&, bool end_follows)> decided = [](const Gtrid&, bool) {};

  // It leads, and knows every decision of older terms.
  bool Ready() const { return leader && own_entry_applied; }
  // Whether the group keeps what operators do, and labels: every node can read such records.
  bool KeepsActs() const { return limits.audit || Has(LogFeature::kAudit); }
  // Named ones. Group 0 has them for all.
  bool HasLocks() const {
    return limits.locks || (Has(LogFeature::kLocks) && table.group()->group == 0);
  }
  bool Has(LogFeature feature) const { return RecordSet() >= MinimumRecordSet(feature); }
  uint32_t RecordSet() const { return table.group() ? table.group()->record_set : 0; }
  Tick NextTick() const;
  NodeView View() const;
  // `with_next`: not alone, but behind the next record that is.
  void Propose(const Record& record, Term term, Proposal about, bool with_next = false);
  // For the leader of another group. It is lost if the log does not take it.
  void Note(const GroupNote& note) { Propose(note, term, NoteProposal{}); }
  // As many notes as it takes to name them all.
  void Note(GroupNote::Kind kind, const std::vector<Gtrid>& gtrids);
  // In group 0: whether the transaction is of one of the cluster's other groups.
  bool IsOfFurtherGroup(const Gtrid& gtrid) const {
    return gtrid.group != 0 && gtrid.group < table.groups() &&
           gtrid.cluster == table.group()->cluster;
  }

  // ---- Resources ----
  // The catalog, with the entries that are not in the log yet.
  std::map<std::string, CatalogResource> Resources() const;
  bool HasResource(const std::string& name) const;
  // Why Resources() may lack some, with the remedy; empty: it is complete.
  std::string WhyCatalogIncomplete() const;
  // Appends that reason, if any, as resource "*".
  void NoteCatalogGap(std::vector<UnaskedResource>* unasked) const;
  Refusal UnknownResource(const std::string& name) const;
  std::string KindOf(const std::string& resource) const;
  // Of a session whose first branch had this evidence; empty if its agent has to look each time.
  std::string LaterEvidenceOf(const Gid& gid, const std::string& evidence) const;

  std::vector<link::GroupNode> NodesToDial() const;
  std::optional<AppHeldNews> NewsOf(const std::optional<AppHeld>& app_held) const;
  std::optional<AppHeld> AppHeldOf(const std::optional<AppHeldNews>& news) const;

  // ---- Refusals: they name the leader, if it is known ----
  Refusal NotLeader(Status why, uint32_t retry_delay_ms = 100) const;
  Refusal NotLeading() const;
  // For RETRY, FOREIGN and NEVER_ISSUED.
  Refusal RefusalFor(ClientAnswer answer, const Gtrid& gtrid) const;
};

}  // namespace assent::coordinator
