#include "participant-agent/core/abandoned_sessions.h"

#include <algorithm>
#include <set>
#include <utility>

namespace assent::agent {

using branch::OpenSession;

// Relates the sessions of one sample to the watched branches.
class AbandonedSessions::Sample {
 public:
  Sample(MonotonicTime now, const std::map<Gid, Watched>& branches,
         const std::vector<OpenSession>& sessions) {
    std::set<std::string> tagged;
    for (const OpenSession& session : sessions) {
      if (session.tagged) tagged.insert(session.id);
    }
    for (const auto& [gid, one] : branches) {
      const std::string& id = one.holder.session;
      if (one.sampled) {
        const Watched*& suspect = suspects_[id];
        if (suspect == nullptr || one.last > suspect->last) suspect = &one;
      } else if (!one.aborted && now < one.last + kGrace) {
        open_[id].Add(one);
        if (!one.holder.local_name.empty()) open_names_.insert(one.holder.local_name);
        if (!tagged.contains(id)) unplaced_.Add(one);
      }
    }
  }

  // The latest of the sampled branches that name the session, or null.
  const Watched* SuspectOn(const OpenSession& session) const {
    const auto found = suspects_.find(session.id);
    return found == suspects_.end() ? nullptr : found->second;
  }

  // Whether the session's transaction may be an undecided branch. `seen` is when a sample first
  // showed it with its present tag.
  bool MayBeOpen(const OpenSession& session, MonotonicTime began, MonotonicTime seen) const {
    const auto named = open_.find(session.id);
    if (named != open_.end() && named->second.MayOwn(began, seen)) return true;
    return session.tagged && unplaced_.MayOwn(began, seen);
  }
  // The same regardless of times.
  bool MayEverBeOpen(const OpenSession& session) const {
    const MonotonicTime never = MonotonicTime::max();
    return open_.contains(session.id) || std::min(unplaced_.ordinary, unplaced_.promoted) < never;
  }
  bool IsNameOpen(const std::string& local_name) const { return open_names_.contains(local_name); }

 private:
  // The oldest of some undecided branches.
  struct Oldest {
    void Add(const Watched& one) {
      MonotonicTime& oldest = one.holder.promoted ? promoted : ordinary;
      oldest = std::min(oldest, one.first);
    }
    // A branch is registered before it begins or, if it is promoted, before it gets the tag. The
    // agent learns of it within kPeriod.
    bool MayOwn(MonotonicTime began, MonotonicTime seen) const {
      return ordinary <= began + kPeriod || promoted <= seen + kPeriod;
    }

    MonotonicTime ordinary = MonotonicTime::max();
    MonotonicTime promoted = MonotonicTime::max();
  };

  std::map<std::string, const Watched*> suspects_;
  std::map<std::string, Oldest> open_;  // By session.
  std::set<std::string> open_names_;
  Oldest unplaced_;  // Branches that are not on the session that they name, as behind a pooler.
};

AbandonedSessions::Watched* AbandonedSessions::Watch(MonotonicTime now, const Holder& holder) {
  if (branches_.size() >= kBranchesMax && !branches_.contains(holder.gid)) {
    Missed(now - kGrace, now);
    return nullptr;
  }
  const MonotonicTime first = missed_ && now <= missed_->to + kPeriod ? missed_->from : now;
  Watched& one = branches_.try_emplace(holder.gid, Watched{holder, first, now}).first->second;
  if (one.holder.session.empty()) one.holder = holder;
  return &one;
}

void AbandonedSessions::Open(MonotonicTime now, const Holder& holder) {
  Watched* one = Watch(now, holder);
  if (one == nullptr || one->aborted) return;
  one->last = now;
  one->sampled = false;
}

void AbandonedSessions::Aborted(MonotonicTime now, const Holder& holder) {
  Watched* one = Watch(now, holder);
  if (one != nullptr && !std::exchange(one->aborted, true)) one->last = now;
}

void AbandonedSessions::Confirm(const Gid& gid) {
  const auto found = branches_.find(gid);
  if (found != branches_.end()) found->second.aborted = true;
}

void AbandonedSessions::Missed(MonotonicTime from, MonotonicTime now) {
  if (!missed_) missed_ = Period{from, now};
  missed_->from = std::min(missed_->from, from);
  missed_->to = now;
}

std::optional<std::vector<AbandonedSessions::Holder>> AbandonedSessions::Begin(MonotonicTime now) {
  if (now < due_) return std::nullopt;
  std::vector<Holder> suspects;
  for (auto& [gid, one] : branches_) {
    one.sampled = now >= one.last + kGrace;
    if (one.sampled) suspects.push_back(one.holder);
  }
  if (suspects.empty() && !(missed_ && now >= missed_->to + kGrace)) return std::nullopt;
  due_ = MonotonicTime::max();
  sample_began_ = now;
  return suspects;
}

AbandonedSessions::Verdict AbandonedSessions::Found(MonotonicTime now,
                                                    const std::vector<OpenSession>& sessions) {
  due_ = now + kPeriod;
  const Sample sample(now, branches_, sessions);
  const auto seen_before = std::exchange(seen_, {});
  Verdict verdict;
  std::set<Gid> still_held;
  bool missed_is_open = missed_ && now < missed_->to + kIdleMax;
  for (const OpenSession& session : sessions) {
    const auto earlier = seen_before.find({session.id, session.transaction, session.tagged});
    const MonotonicTime seen = earlier == seen_before.end() ? now : earlier->second;
    seen_[{session.id, session.transaction, session.tagged}] = seen;
    const MonotonicTime began = session.age ? now - *session.age : seen;
    // Most branches that the server shows are healthy, and over before the next sample.
    if (session.gid && seen == now && !branches_.contains(*session.gid)) continue;
    // A repeated Begin gives one local name to several branches.
    const bool may_be_open = session.gid ? sample.IsNameOpen(session.local_name)
                                         : sample.MayBeOpen(session, began, seen);
    const Watched* suspect = session.gid ? Watch(now, {*session.gid}) : sample.SuspectOn(session);
    // The session has gone on to other work.
    if (!session.gid && suspect != nullptr && session.age && began > suspect->last + kGrace) {
      suspect = nullptr;
    }
    if (suspect != nullptr && (session.gid || session.tagged)) {
      still_held.insert(suspect->holder.gid);
      if (may_be_open || !suspect->sampled) continue;
      if (!suspect->aborted) {
        verdict.inquire.push_back(suspect->holder.gid);
      } else if (seen < now) {
        verdict.end.push_back(session);
      }
      continue;
    }
    if (!session.age || !session.locks_rows) continue;
    // The server measured the age at some time during the sample.
    const MonotonicTime earliest = sample_began_ - *session.age;
    const bool predates_abort = suspect != nullptr && earliest < suspect->last;
    const bool was_missed =
        missed_ && missed_->from - kAgeError <= began && earliest <= missed_->to + kAgeError;
    if (session.of_resource && missed_ && missed_->term_ended >= earliest) {
      missed_is_open = true;
      if (session.idle >= kIdleMax && seen < now && !sample.MayEverBeOpen(session)) {
        verdict.end.push_back(session);
        continue;
      }
    }
    if (predates_abort) still_held.insert(suspect->holder.gid);
    missed_is_open = missed_is_open || was_missed;
    if ((predates_abort || was_missed) && !may_be_open && session.idle >= kIdleMax) {
      verdict.unproven.push_back(session);
    }
  }
  std::erase_if(branches_, [&still_held](const auto& entry) {
    return entry.second.sampled && !still_held.contains(entry.first);
  });
  if (!missed_is_open) missed_.reset();
  return verdict;
}

}  // namespace assent::agent
