#include "coordinator/core/recovery/proven_state.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>
#include <variant>

namespace assent::coordinator {
namespace {

// For the ticks of older leaders, which carry no retention. The restored node applies its own.
constexpr TableLimits kKeepEverything{
    .outcome_retention_ticks = std::numeric_limits<uint32_t>::max(),
    .key_retention_ticks = std::numeric_limits<uint32_t>::max()};

bool DecidedByVoters(const Decision& decision) {
  return !decision.branches.empty() && decision.branches.front().bqual.mode == Mode::kQuorum;
}

// A leader writes some records only after it has applied an earlier entry. Such a record proves
// that entry, and so all before it, to be committed.
uint64_t LastImpliedCommit(const DecisionTable::State& snapshot,
                           const std::vector<LoggedRecord>& records) {
  DecisionTable table(kKeepEverything);
  table.Restore(snapshot);
  std::map<Gtrid, uint64_t> awaited;  // The DECIDE-C, or the QBEGIN of a three-phase commit.
  uint64_t committed = 0;
  uint64_t last_audit_entry = 0;
  const auto prove = [&](const Gtrid& gtrid) {
    if (const auto entry = awaited.extract(gtrid)) committed = std::max(committed, entry.mapped());
  };
  for (const auto& [index, term, record] : records) {
    if (table.Apply(term, record) != ApplyAnswer::kAccepted) continue;
    if (const auto* decision = std::get_if<Decision>(&record)) {
      if (DecidedByVoters(*decision)) {
        prove(decision->gtrid);
      } else {
        awaited[decision->gtrid] = index;
      }
    } else if (const auto* begin = std::get_if<QuorumBegin>(&record)) {
      awaited[begin->gtrid] = index;
    } else if (const auto* abort = std::get_if<AbortDecision>(&record)) {
      awaited.erase(abort->gtrid);
    } else if (const auto* end = std::get_if<End>(&record)) {
      for (const Gtrid& gtrid : end->gtrids) prove(gtrid);
    } else if (std::holds_alternative<acts::Act>(record)) {
      committed = std::max(committed, std::exchange(last_audit_entry, index));
    }
  }
  return committed;
}

// Whether the record is valid even if uncommitted: it reports an event that has happened, or only
// makes recovery more conservative.
bool IsValidUncommitted(const Record& record) {
  if (const auto* decision = std::get_if<Decision>(&record)) return DecidedByVoters(*decision);
  if (const auto* change = std::get_if<CatalogChange>(&record)) {
    return change->kind == CatalogChange::Kind::kAdd;
  }
  if (const auto* act = std::get_if<acts::Act>(&record)) {
    return act->kind == acts::Kind::kPause || (act->ends != 0 && act->ends != act->number);
  }
  return std::holds_alternative<End>(record) || std::holds_alternative<Heuristic>(record) ||
         std::holds_alternative<GroupStart>(record) || std::holds_alternative<MoreGroups>(record);
}

}  // namespace

ProvenState ProveState(DecisionTable::State snapshot, const std::vector<LoggedRecord>& records,
                       uint64_t committed) {
  ProvenState proven;
  proven.committed = std::max(committed, LastImpliedCommit(snapshot, records));
  DecisionTable table(kKeepEverything);
  table.Restore(std::move(snapshot));
  for (const auto& [index, term, record] : records) {
    if (index <= proven.committed || IsValidUncommitted(record)) {
      table.Apply(term, record);
    } else if (const auto* decision = std::get_if<Decision>(&record)) {
      proven.unconfirmed.push_back(*decision);
    }
  }
  proven.state = table.state();
  return proven;
}

}  // namespace assent::coordinator
