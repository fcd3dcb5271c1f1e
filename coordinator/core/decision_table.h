// The replicated state machine: the state of transactions according to the group's log
// (docs/internals/protocols.md sections 3, 4.3 and 11). Deterministic: the same entries in the same
// order produce the same table on every replica. It reads no clock: retention is counted in the
// leader's ticks.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/acts/act.h"
#include "base/types/access_report.h"
#include "coordinator/core/audit_state.h"
#include "coordinator/core/ended_transactions.h"
#include "coordinator/core/group_records.h"
#include "coordinator/core/key_archive.h"
#include "coordinator/core/log_features.h"
#include "coordinator/core/maintenance.h"
#include "coordinator/core/named_locks.h"
#include "coordinator/core/one_phase_outcomes.h"
#include "coordinator/core/resource_catalog.h"
#include "coordinator/core/resource_history.h"
#include "coordinator/core/types.h"
#include "quorum/ballot.h"
#include "quorum/voter.h"

namespace assent::coordinator {

// ---- Records, decoded ---------------------------------------------------------------------------

struct GroupStart {
  std::string cluster;
  std::string cluster_uuid;
  uint32_t group = 0;
  // 0: not generated yet. The initial members of a group must write identical first records, so
  // these omit the incarnation. The first leader generates one and logs it.
  uint64_t incarnation = 0;
  // The records that every node can read (log_features.h).
  uint32_t record_set = 0;

  bool operator==(const GroupStart&) const = default;
};
// Decision (types.h) is DECIDE-C.
struct End {
  std::vector<Gtrid> gtrids;
};
struct Heuristic {
  Gid gid;
  BranchEnd end = BranchEnd::kHazard;
  std::string detail;

  bool operator==(const Heuristic&) const = default;
};
struct ForgetHeuristic {
  Gtrid gtrid;
};
// Retention periods in ticks. Older leaders leave them unset; TableLimits then applies.
struct Tick {
  std::optional<uint64_t> outcome_retention{};
  std::optional<uint64_t> key_retention{};
};

// ---- Three-phase commit -------------------------------------------------------------------------
// The voters decide the outcome (docs/internals/protocols.md 7). A Decision or an AbortDecision
// only records the outcome that the group has learned.
struct QuorumVoter {
  Bqual bqual;
  std::string agent;         // The agent whose journal has this voter's records.
  uint64_t incarnation = 0;  // That agent's incarnation when the vote was requested.

  bool operator==(const QuorumVoter&) const = default;
};
// QBEGIN: from here on the voters may be asked to accept a commit. With branches of mode P it is
// the STAGE record of a parallel commit.
struct QuorumBegin {
  Gtrid gtrid;
  std::vector<QuorumVoter> voters;
  std::string client_key;  // Empty: none.
  std::string label{};     // As in Decision.
  uint64_t at_ms = 0;      // As in Decision.

  bool IsStage() const { return !voters.empty() && voters.front().bqual.mode == Mode::kParallel; }
  bool operator==(const QuorumBegin&) const = default;
};
// QPROM and QACC: a request to the group to promise or to accept. The group is an additional voter
// if the number of branches is even. Its answer depends on the preceding records: see
// DecisionTable::GroupAnswers.
struct QuorumAsked {
  Gtrid gtrid;
  quorum::Request request;

  bool operator==(const QuorumAsked&) const = default;
};
// DECIDE-A: the outcome is abort.
struct AbortDecision {
  Gtrid gtrid;
};

// LOCKS: grants and releases of named locks.
struct LockChanges {
  std::vector<LockChange> changes;
};

using Record =
    std::variant<GroupStart, Decision, End, Heuristic, ForgetHeuristic, Tick, QuorumBegin,
                 QuorumAsked, AbortDecision, acts::Act, LockChanges, MoreGroups, OpenGroups,
                 KeysMoved, GroupNote, RecordSetRaised, CatalogChange, AgentDrained, BackupTaken,
                 access::PolicyRecord, OnePhaseFrom, OnePhaseEnds, HistoryChange>;

// The result of applying a record. The driver acts on this, never on durability alone.
enum class ApplyAnswer {
  kAccepted,
  kWrongTerm,       // A DECIDE-C whose epoch differs from its entry's term. It has no effect.
  kAlreadyDecided,  // A duplicate or outdated record. The first DECIDE-C of a gtrid is final.
  kForgotten,       // At or below the watermark.
  kKeyConflict,     // Another transaction with this client key committed first: this one aborts.
  kForeign,         // Of another cluster, group or incarnation, or a second GroupStart.
  kNotFound,        // END, HEUR or FORGET of a gtrid that is not logged.
};

// ---- The table ----------------------------------------------------------------------------------

// Retention affects the meaning of the replicated state, so it must be equal on all replicas.
struct TableLimits {
  uint64_t outcome_retention_ticks = 7 * 24 * 60;  // With one tick a minute: 7 days.
  uint64_t key_retention_ticks = 60;
  size_t keys_max = 1'000'000;     // At this limit Begin with a key is refused; no early eviction.
  size_t recent_keys_max = 8'192;  // This many keys are archived at once.
  // The limit on keys while the group's record set has no archive.
  size_t unarchived_keys_max = SIZE_MAX;
};

class DecisionTable {
 public:
  struct Unfinished {
    Decision decision;
    std::vector<Heuristic> heuristics;

    bool operator==(const Unfinished&) const = default;
  };
  // A three-phase or parallel commit whose voters are logged, but whose commit is not.
  struct Begun {
    QuorumBegin begin;
    quorum::Ballot promised{};                   // The group's promise as a voter.
    std::optional<quorum::Proposal> accepted{};  // The proposal that the group accepted.
    bool aborted = false;

    bool operator==(const Begun&) const = default;
  };
  using Key = KeyArchive::Key;
  // The whole state as plain values, as stored in a snapshot.
  struct State {
    std::optional<GroupStart> group;
    uint64_t ticks = 0;
    // Heuristic outcomes of branches that no unfinished commit lists, such as those of aborted,
    // ended or forgotten transactions. Kept until an operator forgets them.
    std::map<Gtrid, std::vector<Heuristic>> strays;
    std::map<Gtrid, Unfinished> unfinished;  // Committed, END not yet applied.
    std::map<Gtrid, Begun> begun;
    EndedTransactions ended;  // Of the group's own incarnation.
    // Of the incarnations before a restore, by incarnation, until all their outcomes have expired.
    std::map<uint64_t, EndedTransactions> older;
    std::map<std::string, Key> keys;  // The most recent idempotency keys.
    KeyArchive archived_keys;
    AuditState acts;
    NamedLocks locks;
    std::vector<MoreGroups> more_groups;  // In ascending order of count.
    GroupLayout layout;                   // The newest; only in group 0.
    KeysMoved moved;  // The layout by which this group accepts idempotency keys.
    ResourceCatalog catalog;
    Maintenance maintenance;
    access::PolicyRecord policy;  // Only in group 0.
    OnePhaseOutcomes one_phase;
    Histories histories;

    bool operator==(const State&) const = default;
  };

  explicit DecisionTable(TableLimits limits) : limits_(limits) {}

  // Applies one record that was committed at `term`.
  ApplyAnswer Apply(Term term, const Record& record);

  // The logged state of a gtrid of this group.
  enum class LoggedState {
    kNoRecord,    // No record exists, or an abort is logged.
    kBegun,       // A three-phase or parallel commit, whose outcome depends on its voters.
    kUnfinished,  // Committed; Find() has the decision.
    kEnded,       // Committed, and every branch has finished. Only an outcome bit remains.
    // The outcome is unknown: the gtrid is not unfinished, and is either at or below the watermark,
    // or of another incarnation and without a record.
    kForgotten,
  };
  LoggedState LoggedStateOf(const Gtrid& gtrid) const;
  const Unfinished* Find(const Gtrid& gtrid) const;
  const Begun* FindBegun(const Gtrid& gtrid) const;
  // The ended transactions of the gtrid's incarnation. Null if none are stored, or the gtrid is of
  // another group.
  const EndedTransactions* EndedOf(const Gtrid& gtrid) const;
  // The group's answer as a voter, once the request is logged. nullopt: already decided.
  std::optional<quorum::Answer> GroupAnswers(const QuorumAsked& asked) const;
  // True if a commit decision lists exactly this gid. For ended ones: the branch's winning attempt.
  bool ListsCommit(const Gid& gid) const;
  // A lower bound on the ticks since this gtrid, or a newer one of its incarnation, was decided. It
  // gives the age of an unfinished commit that outlives its leader. nullopt: no tick since then.
  std::optional<uint64_t> TicksSince(const Gtrid& gtrid) const;
  // The evidence that the decision carries for this gid; empty if none or ended.
  std::string EvidenceOf(const Gid& gid) const;

  // The logged heuristic outcomes that no unfinished commit of this gtrid lists, or null.
  const std::vector<Heuristic>* FindStrays(const Gtrid& gtrid) const;

  const std::map<std::string, Gtrid>& begun_keys() const { return begun_keys_; }
  // Searches only the recent keys.
  const Key* FindKey(const std::string& client_key) const;
  // The committed transaction that a Begin of `service` with this key repeats (scoped_key.h).
  std::optional<Gtrid> CommittedWith(const std::string& client_key,
                                     const std::string& service) const;
  size_t KeyCount() const { return state_.keys.size() + state_.archived_keys.size(); }
  size_t KeysMax() const;
  bool KeysFull() const { return KeyCount() >= KeysMax(); }
  // Whether the transaction may commit without a record.
  bool IsOnePhase(const Gtrid& gtrid) const {
    return state_.one_phase.Covers(PositionOf(gtrid)) && IsOurs(gtrid);
  }
  // As NamedLocks::TakeChanged.
  std::vector<std::string> TakeChangedLocks() { return state_.locks.TakeChanged(); }

  // nullopt while the group has no incarnation; it can't begin transactions or answer until then.
  const std::optional<GroupStart>& group() const;
  // The number of groups in the cluster, according to the log of group 0.
  uint32_t groups() const {
    return state_.more_groups.empty() ? 1 : state_.more_groups.back().count;
  }
  const State& state() const { return state_; }
  // Replaces the whole state with a snapshot's.
  void Restore(State state);

 private:
  ApplyAnswer On(Term term, const GroupStart& record);
  ApplyAnswer On(Term term, const Decision& record);
  ApplyAnswer On(Term term, const End& record);
  ApplyAnswer On(Term term, const Heuristic& record);
  ApplyAnswer On(Term term, const ForgetHeuristic& record);
  ApplyAnswer On(Term term, const Tick& record);
  ApplyAnswer On(Term term, const QuorumBegin& record);
  ApplyAnswer On(Term term, const QuorumAsked& record);
  static quorum::Voter GroupVoter(const Begun& begun);
  ApplyAnswer On(Term term, const AbortDecision& record);
  ApplyAnswer On(Term term, const acts::Act& record);
  ApplyAnswer On(Term term, const LockChanges& record);
  ApplyAnswer On(Term term, const MoreGroups& record);
  ApplyAnswer On(Term term, const OpenGroups& record);
  ApplyAnswer On(Term term, const KeysMoved& record);
  static ApplyAnswer On(Term, const GroupNote&) { return ApplyAnswer::kAccepted; }
  ApplyAnswer On(Term term, const RecordSetRaised& record);
  ApplyAnswer On(Term term, const CatalogChange& record);
  ApplyAnswer On(Term term, const AgentDrained& record);
  ApplyAnswer On(Term term, const BackupTaken& record);
  ApplyAnswer On(Term term, const access::PolicyRecord& record);
  ApplyAnswer On(Term term, const OnePhaseFrom& record);
  ApplyAnswer On(Term term, const OnePhaseEnds& record);
  ApplyAnswer On(Term term, const HistoryChange& record);
  ApplyAnswer Learn(const Decision& record);

  bool IsOurs(const Gtrid& gtrid) const;
  bool IsOfOurGroup(const Gtrid& gtrid) const;            // Of any incarnation.
  void Finish(std::map<Gtrid, Unfinished>::iterator it);  // Keeps only the outcome.
  void ReleaseLocksOf(const Gtrid& gtrid);
  // Why the transaction can't be logged in this term; kAccepted if it can.
  ApplyAnswer CheckLoggable(Term term, const Gtrid& gtrid, const std::string& client_key) const;
  bool ArchivesKeys() const;
  void StoreKey(const std::string& client_key, const Gtrid& gtrid);

  const TableLimits limits_;
  State state_;
  // The keys of state_, oldest first. Restore rebuilds it.
  std::deque<std::pair<uint64_t, std::string>> keys_by_age_;
  std::map<std::string, Gtrid> begun_keys_;  // Keys of state_.begun, unless aborted.
};

}  // namespace assent::coordinator
