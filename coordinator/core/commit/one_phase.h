// A two-phase transaction that can hand its decision to the database of its only writer
// (docs/internals/protocols.md 5.6).
#pragma once

#include "coordinator/core/commit/two_phase.h"

namespace assent::coordinator {

class OnePhase final : public TwoPhase {
 public:
  explicit OnePhase(Gtrid gtrid) : TwoPhase(std::move(gtrid), "") {}

  const Ticket* granted() const override { return granted_ ? &*granted_ : nullptr; }

 private:
  std::vector<Action> OnProtocolEvent(const Event& event) override;
  void Grant(const std::vector<Ticket>& tickets);
  // The ticket of the only writer. Null unless the tickets cover all branches, exactly one is not
  // read-only, and that one is the vote, with evidence, of an application's session that also
  // finishes the branch.
  const Ticket* SoleWriter(const std::vector<Ticket>& tickets) const;
  std::vector<Action> Learn(const LocalCommitEnded& event);

  bool ruled_out_ = false;
  std::optional<Ticket> granted_;
};

}  // namespace assent::coordinator
