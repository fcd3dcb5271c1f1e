#include "coordinator/server/locks/locks.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

constexpr uint32_t kLockRetryMs = 200;
// Per record; each change may hold a few hundred bytes of text.
constexpr size_t kChangesMax = 1'000;
// Per lock.
constexpr size_t kWaitersShown = 100;

Refusal Lost(const std::string& what) { return {FailedPrecondition(what), Reason::kLockLost, 0}; }

}  // namespace

// ---- Calls --------------------------------------------------------------------------------------

std::optional<Refusal> Locks::WhyNot() const {
  if (!node_.Ready()) return node_.NotLeading();
  if (!node_.HasLocks()) {
    return Refusal{
        FailedPrecondition("named locks are disabled in this group: set locks = true on every "
                           "coordinator, once all of them are upgraded")};
  }
  return std::nullopt;
}

std::optional<Refusal> Locks::WhyNotFor(const LockOwner& owner) const {
  if (auto refusal = WhyNot()) return refusal;
  if (owner.client != 0 || live_.IsActive(owner.transaction)) return std::nullopt;
  // If the transaction has ended, its group will report that shortly.
  if (node_.IsOfFurtherGroup(owner.transaction)) return std::nullopt;
  if (owner.transaction.group != node_.table().group()->group) {
    return node_.RefusalFor(ClientAnswer::kForeign, owner.transaction);
  }
  return Refusal{FailedPrecondition("transaction " + ToString(owner.transaction) +
                                    " cannot acquire locks: it is being committed, or has ended"),
                 Reason::kNotActive, 0};
}

LockQueues::Call Locks::Await(Heard heard) {
  waiting_.emplace(++last_call_, std::move(heard));
  return last_call_;
}

LockQueues::Call Locks::AwaitFor(uint64_t caller, const std::string& name, Heard heard) {
  const LockQueues::Call call = Await([this, caller, heard = std::move(heard)](const auto& answer) {
    cancellable_.erase({caller, answer.call});
    heard(answer);
  });
  if (caller != 0) cancellable_.emplace(std::pair(caller, call), name);
  return call;
}

Refusal Locks::RefusalFor(LockQueues::Result result) const {
  switch (result) {
    case LockQueues::Result::kOver:
      return {FailedPrecondition("the transaction cannot acquire locks: it has ended"),
              Reason::kNotActive, 0};
    case LockQueues::Result::kShared:
      return {
          FailedPrecondition("this owner already holds the lock in shared mode: release it, then "
                             "acquire it exclusively")};
    case LockQueues::Result::kLeadershipLost:
      return lost_;
    case LockQueues::Result::kCancelled:
      return {Unavailable("the call was cancelled while it waited for the lock: retry")};
    case LockQueues::Result::kHeld:
    case LockQueues::Result::kReleased:
    case LockQueues::Result::kTimedOut:
    case LockQueues::Result::kChanged:
    case LockQueues::Result::kRefused:
      break;
  }
  return {Unavailable("the log refused the record, and nothing was done: retry"), Reason::kNone,
          kLockRetryMs};
}

void Locks::Acquire(AcquireLockCall& call) {
  if (auto refusal = WhyNotFor(call.owner)) return call.reply(*std::move(refusal));
  const NamedLocks& locks = node_.table().state().locks;
  if (queues_.waiting() >= kWaitingMax || locks.all().size() >= kHeldMax) {
    return call.reply(Refusal{
        ResourceExhausted(std::to_string(locks.all().size()) + " locks are held, of at most " +
                          std::to_string(kHeldMax) + ", and " + std::to_string(queues_.waiting()) +
                          " calls are waiting, of at most " + std::to_string(kWaitingMax) +
                          ": release some, or retry later"),
        Reason::kLimit, kLockRetryMs});
  }
  if (queues_.LoadOf(call.name) >= kOfOneNameMax) {
    return call.reply(Refusal{
        ResourceExhausted(std::to_string(kOfOneNameMax) + " owners hold lock '" + call.name +
                          "' or wait for it, which is the maximum: retry later, or use more names"),
        Reason::kLimit, kLockRetryMs});
  }
  if (node_.IsOfFurtherGroup(call.owner.transaction)) watched_.Watch(call.owner.transaction);
  const Duration lease = call.owner.client == 0 ? Duration{} : Duration(node_.limits().lock_lease);
  const LockQueues::Call number =
      AwaitFor(call.caller, call.name,
               [this, lease, name = call.name, reply = std::move(call.reply)](const auto& heard) {
                 if (heard.result == LockQueues::Result::kHeld) {
                   return reply(AcquireLockAnswer{.token = heard.token, .lease = lease});
                 }
                 if (heard.result != LockQueues::Result::kTimedOut &&
                     heard.result != LockQueues::Result::kReleased) {
                   return reply(RefusalFor(heard.result));
                 }
                 AcquireLockAnswer answer;
                 const NamedLocks::Holders* holders = node_.table().state().locks.Find(name);
                 if (holders != nullptr) answer.holders = *holders;
                 reply(std::move(answer));
               });
  queues_.Acquire(number,
                  {.name = std::move(call.name),
                   .owner = std::move(call.owner),
                   .shared = call.shared,
                   .label = std::move(call.label),
                   .confirms_grant = call.confirms_grant},
                  node_.now() + call.wait, node_.now());
}

void Locks::Release(ReleaseLockCall& call) {
  if (auto refusal = WhyNot()) return call.reply(*std::move(refusal));
  if (call.owner.client == 0) {
    // Its branches may be unfinished, and another owner could get the lock meanwhile.
    return call.reply(
        Refusal{InvalidArgument("a transaction's lock is released only when its last branch has "
                                "ended: commit it, or roll it back")});
  }
  const LockQueues::Call number = Await([this, reply = std::move(call.reply)](const auto& heard) {
    if (heard.result == LockQueues::Result::kReleased) return reply(ReleaseLockAnswer{});
    reply(RefusalFor(heard.result));
  });
  queues_.Release(number, call.name, call.owner);
}

template <typename Call>
void Locks::Prove(const Call& call, void (Locks::*again)(Call&)) {
  const Refusal refusal{
      Unavailable("this coordinator is no longer the leader: retry at the new leader"),
      Reason::kNotLeader, kLockRetryMs};
  if (call.refuted) return call.reply(refusal);
  node_.log().ReadBarrier([this, refusal, again, call = call](const Status& status) mutable {
    call.proved = status.ok();
    call.refuted = !call.proved;
    // Reply on the driver thread, unless it is stopping.
    if (!node_.PostAndWake([this, again, call]() mutable { (this->*again)(call); }))
      call.reply(refusal);
  });
}

void Locks::Renew(RenewLeaseCall& call) {
  if (auto refusal = WhyNot()) return call.reply(*std::move(refusal));
  if (!call.proved) return Prove(call, &Locks::Renew);
  if (queues_.Renew(call.client, node_.now())) {
    return call.reply(RenewLeaseAnswer{node_.limits().lock_lease});
  }
  call.reply(Lost("client " + std::to_string(call.client) +
                  " has no lease: it has expired, and other clients may hold its locks"));
}

void Locks::Check(CheckLockCall& call) {
  if (auto refusal = WhyNot()) return call.reply(*std::move(refusal));
  if (!call.proved) return Prove(call, &Locks::Check);
  const NamedLocks::Holders* holders = node_.table().state().locks.Find(call.name);
  const bool held = holders != nullptr &&
                    std::any_of(holders->begin(), holders->end(),
                                [&](const auto& holder) { return holder.token == call.token; });
  if (held) return call.reply(CheckLockAnswer{});
  call.reply(Lost("lock '" + call.name + "' is not held with token " + std::to_string(call.token) +
                  (holders == nullptr
                       ? ": it is free"
                       : ": it is held with token " + std::to_string(holders->back().token))));
}

void Locks::Watch(WatchLockCall& call) {
  if (auto refusal = WhyNot()) return call.reply(*std::move(refusal));
  if (queues_.waiting() >= kWaitingMax) call.wait = {};
  const LockQueues::Call number =
      AwaitFor(call.caller, call.name,
               [this, name = call.name, reply = std::move(call.reply)](const auto& heard) {
                 if (heard.result == LockQueues::Result::kLeadershipLost) return reply(lost_);
                 reply(WatchLockAnswer{.lock = ViewOf(name), .state = queues_.StateOf(name)});
               });
  queues_.Watch(number, call.name, call.seen, node_.now() + call.wait);
}

void Locks::List(ListLocksCall& call) {
  if (auto refusal = WhyNot()) return call.reply(*std::move(refusal));
  ListLocksAnswer answer;
  const auto& all = node_.table().state().locks.all();
  for (auto it = std::max(call.after, call.prefix) == call.after ? all.upper_bound(call.after)
                                                                 : all.lower_bound(call.prefix);
       it != all.end() && it->first.starts_with(call.prefix); ++it) {
    if (answer.locks.size() == call.limit) {
      answer.more = true;
      break;
    }
    answer.locks.push_back(ViewOf(it->first));
  }
  call.reply(std::move(answer));
}

LockView Locks::ViewOf(const std::string& name) const {
  LockView view{.name = name, .holders = {}, .waiters = {}};
  const NamedLocks::Holders* holders = node_.table().state().locks.Find(name);
  if (holders != nullptr) view.holders = *holders;
  for (const LockQueues::Waiter& waiter : queues_.WaitersOf(name)) {
    if (view.waiters.size() == kWaitersShown) break;
    view.waiters.push_back({.owner = waiter.request.owner,
                            .shared = waiter.request.shared,
                            .label = waiter.request.label,
                            .waited = node_.now() - waiter.since});
  }
  return view;
}

// ---- Events -------------------------------------------------------------------------------------

void Locks::Applied(const std::vector<std::string>& names, const std::vector<LockChange>& own) {
  const bool any = !names.empty() || !own.empty();
  if (any && node_.Ready()) queues_.Applied(own, names, node_.now());
}

void Locks::TransactionOver(const Gtrid& gtrid, bool committed) {
  watched_.Changed(gtrid);
  if (node_.HasLocks()) queues_.TransactionOver(gtrid, committed);
}

void Locks::CallerGone(uint64_t caller) {
  // Newest first, so that no call of this caller moves up and is granted.
  for (auto it = std::make_reverse_iterator(cancellable_.lower_bound({caller + 1, 0}));
       it != cancellable_.rend() && it->first.first == caller; ++it) {
    queues_.Cancel(it->first.second, it->second);
  }
}

void Locks::Hear(const GroupNote& note) {
  if (note.kind == GroupNote::Kind::kWatch) return watched_.Asked(note.gtrids);
  for (const Gtrid& gtrid : note.gtrids) {
    watched_.Forget(gtrid);
    queues_.TransactionOver(gtrid, /*committed=*/false);
  }
}

void Locks::OnLeadershipGained() {
  queues_.OnLeadershipGained(node_.now(), [this](const Gtrid& gtrid) {
    if (node_.IsOfFurtherGroup(gtrid)) {
      if (!MutantOn(Mutant::kOwnerNotWatched)) watched_.Watch(gtrid);
      return false;
    }
    const DecisionTable::LoggedState word = node_.table().LoggedStateOf(gtrid);
    return word == DecisionTable::LoggedState::kNoRecord ||
           word == DecisionTable::LoggedState::kForgotten;
  });
}

void Locks::OnLeadershipLost(const Refusal& why) {
  lost_ = why;
  watched_.OnLeadershipLost();
  queues_.OnLeadershipLost();
  GoOn();
}

void Locks::GoOn() {
  watched_.GoOn();
  if (const auto next = queues_.Next(); next && *next <= node_.now())
    queues_.TimePassed(node_.now());
  std::vector<LockChange> changes = queues_.TakeChanges();
  for (const LockChange& change : changes) {
    const bool lease = change.kind == LockChange::Kind::kLeaseEnded && change.owner.client != 0;
    if (lease) node_.metrics().leases_ended.Add();
  }
  for (size_t from = 0; from < changes.size(); from += kChangesMax) {
    const auto begin = changes.begin() + static_cast<ptrdiff_t>(from);
    const auto end =
        changes.begin() + static_cast<ptrdiff_t>(std::min(changes.size(), from + kChangesMax));
    const LockChanges record{.changes = {begin, end}};
    node_.Propose(record, [this, changes = record.changes] {
      if (node_.Ready()) queues_.Refused(changes, node_.now());
    });
  }
  for (const LockQueues::Answer& answer : queues_.TakeAnswers()) {
    auto heard = waiting_.extract(answer.call);
    if (!heard.empty()) heard.mapped()(answer);
  }
  const std::optional<MonotonicTime> next = queues_.Next();
  if (timer_ && next && timer_->first == *next) return;
  node_.timers().Cancel(std::exchange(timer_, std::nullopt));
  if (next) timer_ = node_.timers().Add(*next);
}

}  // namespace assent::coordinator
