// The leftover rows in a resource's witness table, and when they may be deleted.
#pragma once

#include <cstdint>
#include <set>

#include "base/ids.h"
#include "link/words.h"

namespace assent::agent {

class WitnessRows {
 public:
  static constexpr size_t kRowsMax = 100'000;
  enum class Action : uint8_t { kApplyToBranch, kKeepRow, kDeleteRow };

  // The leader was asked about the row.
  void Asked(const Gid& gid) { asked_.insert(gid); }
  bool IsAsked(const Gid& gid) const { return asked_.contains(gid); }
  // Bounds the inquiries whose answers were lost. Rows that remain are listed again.
  void Trim() {
    if (asked_.size() > kRowsMax) asked_.clear();
  }
  // `knows_ends`: the group was not restored since the transaction began.
  Action Answered(const Gid& gid, link::AgentAnswer answer, bool knows_ends) {
    if (!IsAsked(gid)) return Action::kApplyToBranch;
    if (answer == link::AgentAnswer::kForeign) return Action::kKeepRow;
    if (answer != link::AgentAnswer::kHazard) return Action::kApplyToBranch;
    // The group retains outcomes for days, so this transaction ended long ago.
    asked_.erase(gid);
    return knows_ends ? Action::kDeleteRow : Action::kKeepRow;
  }

  // A row of another group incarnation proves a commit whose decision may be lost.
  void AddProof(const Gid& gid) {
    if (proofs_.size() < kRowsMax) proofs_.insert(gid);
  }
  const std::set<Gid>& proofs() const { return proofs_; }

  void Forget(const Gid& gid) {
    asked_.erase(gid);
    proofs_.erase(gid);
  }

 private:
  std::set<Gid> asked_;
  std::set<Gid> proofs_;
};

}  // namespace assent::agent
