#include "adapters/postgres/replication/vote_positions.h"

#include <algorithm>

namespace assent::adapters::postgres {

void VotePositions::Note(const XidEvidence& vote, const VotePosition& position) {
  if (position.to == 0) return;
  MutexLock lock(mutex_);
  votes_[{vote.timeline, vote.xid}] = position;
  if (votes_.size() > kCountMax) votes_.erase(votes_.begin());
}

bool VotePositions::HasNoted(const XidEvidence& vote) const {
  MutexLock lock(mutex_);
  return votes_.contains({vote.timeline, vote.xid});
}

void VotePositions::Distrust(uint32_t timeline) {
  MutexLock lock(mutex_);
  votes_.erase(votes_.lower_bound({timeline, 0}), votes_.upper_bound({timeline, UINT64_MAX}));
}

void VotePositions::NotePromotion(const ServerFacts& server) {
  if (!server.took_over_at) return;
  MutexLock lock(mutex_);
  took_over_at_[server.timeline] = *server.took_over_at;
}

void VotePositions::Listed(const Gid& gid, uint32_t timeline) {
  MutexLock lock(mutex_);
  const auto [known, added] = listed_.try_emplace(gid, timeline);
  known->second = timeline;
  if (!added) return;
  listed_in_order_.push_back(gid);
  if (listed_in_order_.size() <= kCountMax) return;
  listed_.erase(listed_in_order_.front());
  listed_in_order_.pop_front();
}

bool VotePositions::WasListed(const Gid& gid, uint32_t timeline) const {
  MutexLock lock(mutex_);
  const auto listed = listed_.find(gid);
  return listed != listed_.end() && listed->second == timeline;
}

XidEvidence VotePositions::AsKnownTo(const ServerFacts& server, const Gid& gid,
                                     XidEvidence vote) const {
  if (Has(server, gid, vote) == Reached::kYes) vote.timeline = server.timeline;
  return vote;
}

Reached VotePositions::Has(const ServerFacts& server, const Gid& gid,
                           const XidEvidence& vote) const {
  if (WasListed(gid, server.timeline)) return Reached::kYes;
  MutexLock lock(mutex_);
  const auto found = votes_.find({vote.timeline, vote.xid});
  if (found == votes_.end() || vote.timeline >= server.timeline) return Reached::kUnknown;
  // Up to this position, the WAL is the same on every timeline from the vote's to the server's.
  uint64_t common = UINT64_MAX;
  for (uint32_t timeline = vote.timeline + 1; timeline <= server.timeline; ++timeline) {
    const auto began = took_over_at_.find(timeline);
    if (began == took_over_at_.end()) return Reached::kUnknown;
    common = std::min(common, began->second);
  }
  if (found->second.to <= common) return Reached::kYes;
  // After several failovers, the last may have bypassed a timeline that had lost the vote.
  const bool next = vote.timeline + 1 == server.timeline;
  return next && found->second.from >= common ? Reached::kNo : Reached::kUnknown;
}

}  // namespace assent::adapters::postgres
