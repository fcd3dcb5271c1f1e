#include "participant-agent/core/lock_watch.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace assent::agent {
namespace {

using branch::LockWait;

constexpr uint64_t kHashStart = 0xcbf29ce484222325;

// FNV-1a, with a terminator after each string.
uint64_t Mix(uint64_t hash, std::string_view text) {
  constexpr uint64_t kPrime = 0x100000001b3;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * kPrime;
  return (hash ^ 0x100) * kPrime;
}

// Finds the transactions that the transaction on a session waits for. Waits are followed
// transitively through sessions that belong to no global transaction.
class Tracer {
 public:
  Tracer(const std::unordered_map<std::string, std::vector<LockWait>>& waits,
         const LockWatch::Owners& owners, std::vector<link::LockWait>* found)
      : waits_(waits), owners_(owners), found_(found) {}

  void Trace(const std::string& session, const Gtrid& waiter) {
    struct Place {
      std::string session;
      uint64_t path = 0;  // A hash of all the waits on the path to it.
    };
    std::set<std::string> seen = {session};
    std::set<Gtrid> holders = {waiter};  // A sibling branch is not another transaction.
    std::vector<Place> places = {{session, kHashStart}};
    for (size_t next = 0; next < places.size(); ++next) {
      const Place place = places[next];
      const auto waits = waits_.find(place.session);
      if (waits == waits_.end()) continue;
      for (const LockWait& wait : waits->second) {
        if (found_->size() >= LockWatch::kWaitsMax) return;
        const uint64_t path = Mix(Mix(place.path, place.session), wait.wait);
        const auto owner = owners_.find(wait.holder);
        if (wait.prepared || owner != owners_.end()) {
          const Gtrid& holder = wait.prepared ? wait.prepared->gtrid : owner->second;
          if (holders.insert(holder).second) found_->push_back({waiter, holder, path});
        } else if (seen.insert(wait.holder).second) {
          places.push_back({wait.holder, path});
        }
      }
    }
  }

 private:
  const std::unordered_map<std::string, std::vector<LockWait>>& waits_;
  const LockWatch::Owners& owners_;
  std::vector<link::LockWait>* found_;
};

}  // namespace

void LockWatch::Ask(MonotonicTime now, const link::LocksAsked& asked, uint32_t group) {
  asked_ = true;
  if (group == 0) round_ = asked.round;
  named_[group] = {.at = now, .round = round_, .sessions = asked.sessions};
  GatherApplications();
}

void LockWatch::GatherApplications() {
  applications_.clear();
  std::set<std::string> disputed;
  for (const auto& [group, named] : named_) {
    for (const link::AppSession& one : named.sessions) {
      if (one.connection_id.empty()) continue;
      const auto [known, first] = applications_.emplace(one.connection_id, one.gtrid);
      if (!first && known->second != one.gtrid) disputed.insert(one.connection_id);
    }
  }
  // One of the transactions was begun ahead and may never be used, so the session's owner is
  // unknown.
  for (const std::string& session : disputed) applications_.erase(session);
}

std::map<Gid, std::string> LockWatch::NamedSessions() const {
  std::map<Gid, std::string> sessions;
  for (const auto& [group, named] : named_) {
    for (const link::AppSession& one : named.sessions) {
      if (one.bqual) sessions.emplace(Gid{one.gtrid, *one.bqual}, one.connection_id);
    }
  }
  return sessions;
}

void LockWatch::LeaderConnected() {
  asked_ = answers_ = false;
  round_ = answering_ = 0;
  told_ = {};
  named_.erase(0);
  for (auto& [group, named] : named_) named.round = 0;
  GatherApplications();
}

bool LockWatch::IsDue(MonotonicTime now, bool long_work) const { return Next(long_work) <= now; }

MonotonicTime LockWatch::Next(bool long_work) const {
  if (looks_) return MonotonicTime::max();
  if (asked_) return rests_until_;
  if (long_work || !told_.waits.empty()) return std::max(rests_until_, again_);
  return MonotonicTime::max();
}

void LockWatch::Begin(MonotonicTime now, Owners owners) {
  looks_ = true;
  began_ = now;
  again_ = now + kAgain;
  const auto is_old = [now](const auto& one) { return now - one.second.at > kApplicationsKept; };
  if (std::erase_if(named_, is_old) > 0) GatherApplications();
  answers_ = std::exchange(asked_, false);
  // A session that another group named before the round may have a different owner by now.
  answering_ = round_;
  for (const auto& [group, named] : named_) {
    if (!named.sessions.empty()) answering_ = std::min(answering_, named.round);
  }
  owners_ = std::move(owners);
  owners_.insert(applications_.begin(), applications_.end());
}

std::optional<link::LockWaits> LockWatch::Found(MonotonicTime now, const std::string& resource,
                                                std::vector<LockWait> waits, const Owners& owners,
                                                const Detached& detached) {
  looks_ = false;
  too_soon_ = 0;
  rests_until_ = now + std::max<Duration>(kRest, kPauseFactor * (now - began_));
  // A transaction that acquired or released a session during the sample may be unrelated to the
  // waits seen on it.
  std::erase_if(owners_, [&](const auto& one) {
    const auto own = owners.find(one.first);
    if (own != owners.end()) return own->second != one.second;
    const auto application = applications_.find(one.first);
    return application == applications_.end() || application->second != one.second;
  });
  waits_.clear();
  std::vector<const std::string*> sessions;  // In the order in which the database reports them.
  for (LockWait& wait : waits) {
    const auto [of_session, first] = waits_.try_emplace(wait.session);
    if (first) sessions.push_back(&of_session->first);
    of_session->second.push_back(std::move(wait));
  }
  link::LockWaits told{.resource = resource, .round = answering_};
  Tracer tracer(waits_, owners_, &told.waits);
  for (const std::string* session : sessions) {
    const auto owner = owners_.find(*session);
    if (owner == owners_.end()) continue;
    const Gtrid& waiter = owner->second;
    const LockWait* self = SelfWait(*session, waiter, owners, detached);
    if (self != nullptr && told.waits.size() < kWaitsMax) {
      told.waits.push_back({waiter, waiter, Mix(Mix(kHashStart, *session), self->wait)});
    }
    tracer.Trace(*session, waiter);
  }
  std::sort(told.waits.begin(), told.waits.end());
  const bool is_news =
      told.waits != told_.waits || (told.round != told_.round && !told.waits.empty());
  told_ = told;
  if (!is_news) return std::nullopt;
  return told;
}

const LockWait* LockWatch::SelfWait(const std::string& session, const Gtrid& gtrid,
                                    const Owners& lent, const Detached& detached) const {
  for (const LockWait& wait : waits_.at(session)) {
    // A holder that waits too may only be ahead in the queue.
    if (!wait.prepared && (wait.may_end_early || waits_.contains(wait.holder))) continue;
    const bool sibling = wait.prepared ? wait.prepared->gtrid == gtrid
                                       : WorksFor(wait.holder, gtrid, lent, detached);
    if (sibling) return WorksFor(session, gtrid, lent, detached) ? &wait : nullptr;
  }
  return nullptr;
}

bool LockWatch::WorksFor(const std::string& session, const Gtrid& gtrid, const Owners& lent,
                         const Detached& detached) const {
  const auto owner = owners_.find(session);
  if (owner == owners_.end() || owner->second != gtrid) return false;
  if (lent.contains(session)) return true;
  if (!detached) return false;
  size_t branches = 0;
  for (const auto& [group, named] : named_) {
    for (const link::AppSession& one : named.sessions) {
      if (one.connection_id == session && one.gtrid == gtrid) ++branches;
    }
  }
  return branches > detached->count({gtrid, session}) + detached->count({gtrid, ""});
}

void LockWatch::Failed(MonotonicTime now, Failure failure) {
  looks_ = false;
  asked_ = asked_ || answers_;
  too_soon_ = failure == Failure::kTooSoon ? too_soon_ + 1 : 0;
  Duration rest = kAgain;
  if (failure == Failure::kRefused) rest = kRefused;
  if (failure == Failure::kTooSoon) {
    // A linear congruential generator is random enough here; its high bits are the better ones.
    random_ = random_ * 6'364'136'223'846'793'005u + 1'442'695'040'888'963'407u;
    rest = kRest + std::chrono::milliseconds((random_ >> 33) %
                                             static_cast<uint64_t>((kRestMax - kRest).count() + 1));
  }
  again_ = rests_until_ = now + rest;
}

const LockWait* LockWatch::WaitOf(const std::string& session, const Gtrid& gtrid) const {
  const auto owner = owners_.find(session);
  const auto waits = waits_.find(session);
  if (owner == owners_.end() || owner->second != gtrid || waits == waits_.end()) return nullptr;
  return &waits->second.front();
}

}  // namespace assent::agent
