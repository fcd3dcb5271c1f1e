#include "participant-agent/core/session_shares.h"

#include <algorithm>

namespace assent::agent {

SessionShares::Answer SessionShares::Ask(const std::string& resource, const Gtrid& gtrid,
                                         const std::string& client, MonotonicTime now) {
  Pool& pool = pools_[resource];
  const bool holds = holds_.contains(gtrid);
  const bool may_take = holds || ((now >= pool.kept_until || !IsWanted(resource, now)) &&
                                  !IsForOthers(pool, client, now));
  if (pool.taken < most_ && may_take) {
    ++pool.taken;
    Holder& holder = pool.holders.try_emplace(gtrid, Holder{.client = client}).first->second;
    ++holder.sessions;
    ++pool.clients[holder.client].sessions;
    pool.clients[client].waits_until = {};
    ++holds_[gtrid];
    waits_.erase(gtrid);
    return Answer::kTake;
  }
  if (!holds) {  // It holds no session, so it blocks no other transaction.
    pool.clients[client].waits_until = now + reservation_;
    return Answer::kBusy;
  }
  auto own = pool.holders.find(gtrid);
  if (own != pool.holders.end() && own->second.sessions >= most_) return Answer::kTooMany;
  std::set<std::string> seen;
  if (!Moves(resource, gtrid, now, &seen)) {
    waits_.erase(gtrid);
    pool.kept_until = now + reservation_;
    return Answer::kDeadlock;
  }
  waits_[gtrid] = {.resource = resource, .until = now + reservation_};
  return Answer::kBusy;
}

bool SessionShares::IsForOthers(Pool& pool, const std::string& client, MonotonicTime now) const {
  std::erase_if(pool.clients, [&](const auto& one) {
    return one.second.sessions == 0 && one.second.waits_until <= now;
  });
  const auto own = pool.clients.find(client);
  const size_t all = pool.clients.size() + (own == pool.clients.end() ? 1 : 0);
  const size_t share = std::max<size_t>(1, most_ / all);
  if (own == pool.clients.end() || own->second.sessions < share) return false;
  const auto before = std::count_if(pool.clients.begin(), pool.clients.end(), [&](const auto& one) {
    return one.second.waits_until > now && one.second.sessions < share;
  });
  return most_ - pool.taken <= static_cast<size_t>(before);
}

bool SessionShares::IsWanted(const std::string& resource, MonotonicTime now) const {
  return std::any_of(waits_.begin(), waits_.end(), [&](const auto& wait) {
    return wait.second.resource == resource && wait.second.until >= now;
  });
}

bool SessionShares::Moves(const std::string& resource, const Gtrid& asker, MonotonicTime now,
                          std::set<std::string>* seen) const {
  if (!seen->insert(resource).second) return false;
  const Pool& pool = pools_.at(resource);
  if (pool.taken < most_) return true;
  for (const auto& [holder, held] : pool.holders) {
    if (holder == asker) continue;
    auto wait = waits_.find(holder);
    if (wait == waits_.end() || wait->second.until < now) return true;
    if (Moves(wait->second.resource, asker, now, seen)) return true;
  }
  return false;
}

void SessionShares::Give(const std::string& resource, const Gtrid& gtrid) {
  Pool& pool = pools_[resource];
  --pool.taken;
  const auto holder = pool.holders.find(gtrid);
  --pool.clients.at(holder->second.client).sessions;
  if (--holder->second.sessions == 0) pool.holders.erase(holder);
  if (--holds_[gtrid] == 0) {
    holds_.erase(gtrid);
    waits_.erase(gtrid);
  }
}

}  // namespace assent::agent
