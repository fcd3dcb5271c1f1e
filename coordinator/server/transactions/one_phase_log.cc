#include "coordinator/server/transactions/one_phase_log.h"

#include <algorithm>

#include "adapters/common/kinds.h"
#include "base/failpoint.h"
#include "base/mutant.h"

namespace assent::coordinator {

namespace {

// Bounds the memory, and the size of a record, while the log accepts nothing.
constexpr size_t kUnloggedWordsMax = 4'096;

}  // namespace

bool OnePhaseLog::IsBackedUp() const { return node_.unlogged().words.size() >= kUnloggedWordsMax; }

bool OnePhaseLog::Admits(const BeginCall& call) {
  if (call.isolation != GlobalIsolation::kNone) return false;
  if (!call.one_phase || call.mode != Mode::kTwoPhase || !call.client_key.empty()) return false;
  if (!node_.limits().one_phase || !node_.Has(LogFeature::kOnePhase) || IsBackedUp()) return false;
  const bool has_evidence = std::ranges::any_of(call.branches, [this](const BranchAsked& branch) {
    const adapters::Kind* kind = adapters::FindKind(node_.KindOf(branch.resource));
    return kind != nullptr && kind->commit_in_one_phase != nullptr && branch.mark.tells &&
           branch.app_held && branch.app_held->finisher == Finisher::kApp &&
           !node_.agents().ReplicationOf(branch.resource).synchronous;
  });
  if (!has_evidence) return false;
  if (node_.table().state().one_phase.from.contains(node_.term()) ||
      MutantOn(Mutant::kOnePhaseUnannounced))
    return true;
  if (from_.epoch != node_.term()) {
    from_ = {node_.term(), node_.next_seq()};
  } else if (node_.now() < announce_again_) {
    return false;
  }
  announce_again_ = node_.now() + kRefusedRetry;
  node_.Propose(OnePhaseFrom{from_.seq});
  return false;
}

uint64_t OnePhaseLog::TakeSequenceNumber(bool one_phase) {
  const uint64_t seq = node_.TakeSequenceNumber();
  const bool fits = from_.epoch != node_.term() || (seq % 2 == 1) == one_phase;
  return fits ? seq : node_.TakeSequenceNumber();
}

void OnePhaseLog::Note(const Gtrid& gtrid, bool committed) {
  if (!node_.table().IsOnePhase(gtrid)) return;
  if (gtrid.epoch != node_.term() && IsBackedUp()) return;  // It stays UNKNOWN.
  node_.unlogged().Set(PositionOf(gtrid), committed);
  unproposed_.Set(PositionOf(gtrid), committed);
  FlushIn(node_.limits().end_delay);
}

void OnePhaseLog::FlushIn(Duration delay) {
  if (!timer_) timer_ = node_.timers().Add(node_.now() + delay, [this] { Flush(); });
}

// Outcomes hold in every term, so a node keeps them until it leads again.
void OnePhaseLog::Flush() {
  node_.timers().Cancel(std::exchange(timer_, std::nullopt));
  if (unproposed_.words.empty()) return;
  if (!node_.Ready()) return FlushIn(kRefusedRetry);
  ASSENT_FAILPOINT("coord.one_phase.before_log");
  node_.ProposeIn(node_.term(), std::exchange(unproposed_, {}), [this](txlog::ProposalResult) {
    unproposed_ = node_.unlogged();
    FlushIn(kRefusedRetry);
  });
}

}  // namespace assent::coordinator
