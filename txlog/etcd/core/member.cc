// Code shared by all phases: event dispatch, requests, the lease, and tracking the leader.
#include "txlog/etcd/core/member.h"

#include <algorithm>
#include <limits>

#include "base/check.h"
#include "base/mutant.h"
#include "txlog/etcd/core/trouble.h"

namespace assent::txlog::etcd {

// The compare is always false: no create revision exceeds the maximum.
Txn ReadThroughLog(std::vector<Operation> reads, Operation write) {
  const std::string key = std::visit([](const auto& one) { return one.key; }, write);
  Compare never{
      .key = key, .is = Compare::Is::kGreater, .revision = std::numeric_limits<Revision>::max()};
  return {
      .compares = {std::move(never)}, .then = {std::move(write)}, .otherwise = std::move(reads)};
}

Member::Member(Options options)
    : options_(std::move(options)),
      layout_(options_.prefix),
      identity_(options_.identity ? Text(*options_.identity) : ""),
      identity_made_(options_.identity_revision),
      in_flight_limit_(options_.batches_in_flight_max),
      batch_bytes_max_(options_.batch_bytes_max) {
  ASSENT_CHECK(options_.owner != 0);
  ASSENT_CHECK(options_.address.find(' ') == std::string::npos);
}

std::vector<Action> Member::Step(MonotonicTime now, Event event) {
  if (broken_) return {};
  now_ = now;
  may_send_batch_ = false;
  // Check the lease first: a process that was paused for long must not continue as the leader.
  if (phase_ == Phase::kLeading && !LeaseHolds())
    StepDown({"the lease expired according to the local clock", {}});
  std::visit([this](auto& one) { On(one); }, event);
  if (!broken_) Advance();
  return std::exchange(actions_, {});
}

size_t Member::open_proposals() const {
  size_t open = pending_.size();
  for (const Sent& sent : window_) open += sent.ids.size();
  return open;
}

// Starts all work that is due. Each function checks its own preconditions.
void Member::Advance() {
  KeepLeaseAlive();
  switch (phase_) {
    case Phase::kLoading:
      if (!load_under_way_ && Due(load_retry_)) SendLoad();
      return;
    case Phase::kFollowing:
      RemoveOwnKey();
      Campaign();
      return;
    case Phase::kLeading:
      if (settling_ != 0) return;
      SendAgain();
      if (may_send_batch_) Pump();
      Prove();
      Save();
      ResignWhenDone();
      return;
  }
}

void Member::Break(std::string why, Revision damaged_group) {
  broken_ = true;
  Do(Halt{std::move(why), damaged_group});
}

void Member::Tell(HealthProblem trouble) {
  if (trouble == trouble_) return;
  trouble_ = std::move(trouble);
  Do(trouble_);
}

uint64_t Member::Send(Request request, Txn txn) {
  requests_.emplace(next_request_, request);
  Do(SendTxn{next_request_, std::move(txn), request.kind == Kind::kBatch});
  return next_request_++;
}

void Member::Failed(Retry& retry) {
  retry.next = std::clamp<Duration>(retry.next * 2, options_.retry_min, options_.retry_max);
  retry.at = now_ + retry.next;
}

void Member::On(Flush&) { may_send_batch_ = true; }
void Member::On(Tick&) { may_send_batch_ = true; }

void Member::On(TxnAnswered& event) {
  if (const auto* done = std::get_if<Done>(&event.outcome)) {
    revision_ = std::max(revision_, done->revision);
  }
  auto found = requests_.extract(event.request);
  if (found.empty()) return;  // The request belongs to an earlier phase.
  switch (found.mapped().kind) {
    case Kind::kLoadHead:
    case Kind::kLoadChunk:
    case Kind::kLoadLog:
      return LoadAnswered(found.mapped().kind, event.outcome);
    case Kind::kCampaign:
      return CampaignAnswered(event.outcome);
    case Kind::kRemoveOwnKey:
      // The watch reports whether the key was deleted.
      removal_ = 0;
      if (std::holds_alternative<Done>(event.outcome)) return;
      Failed(campaign_retry_);
      Tell(HealthProblemOf("cannot release a stale leader key in etcd", event.outcome));
      return;
    case Kind::kBatch:
      return BatchAnswered(found.mapped().slot, event.request, event.outcome);
    case Kind::kProve:
      return ProofAnswered(event.outcome);
    case Kind::kSettle:
      return SettleAnswered(event.outcome);
    case Kind::kSnapshot:
      return SavingAnswered(event.outcome);
    case Kind::kResign:
      // Stop writing, whether or not the delete succeeded. If the key still exists, RemoveOwnKey
      // deletes it like any other stale leader key of this process.
      return StepDown({"a leadership transfer was requested", {}});
  }
}

// ---- The lease ----------------------------------------------------------------------------------

void Member::KeepLeaseAlive() {
  if (lease_request_ != 0 || settling_ != 0 || !Due(lease_retry_)) return;
  lease_request_ = next_request_++;
  lease_asked_ = now_;
  if (lease_ == 0) {
    Do(GrantLease{lease_request_, options_.lease});
  } else {
    Do(KeepLease{lease_request_, lease_});
  }
}

bool Member::LeaseHolds() const {
  return lease_ != 0 && (now_ < lease_until_ || MutantOn(Mutant::kEtcdTrustsItself));
}

// The TTL is counted from the time of the request, which is safe because etcd starts it later.
void Member::On(LeaseAnswered& event) {
  if (settling_ != 0 && event.request == settling_) return LeaseRevoked(event);
  if (event.request != lease_request_) return;
  lease_request_ = 0;
  switch (event.what) {
    case LeaseAnswered::What::kHeld:
      if (phase_ == Phase::kFollowing && !LeaseHolds()) Tell({});
      lease_ = event.lease;
      lease_until_ = std::max(lease_until_, lease_asked_ + event.ttl - options_.lease_margin);
      lease_retry_ = {lease_asked_ + event.ttl / 3, {}};
      if (phase_ == Phase::kFollowing && !announced_) UpdateLeader(leader_);
      return;
    case LeaseAnswered::What::kGone:
      lease_ = 0;
      lease_until_ = {};
      lease_retry_ = {};
      if (phase_ == Phase::kLeading) StepDown({"the lease expired or was revoked in etcd", {}});
      return;
    case LeaseAnswered::What::kNotGiven:
      Failed(lease_retry_);
      if (phase_ != Phase::kLeading && !LeaseHolds()) {
        Tell({"cannot obtain a lease from etcd: " + event.message, event.alarm});
        ReportLeaderUnknown();
      }
      return;
  }
}

// ---- Tracking the leader ------------------------------------------------------------------------

void Member::ReportLeaderUnknown() {
  if (!announced_) return;
  announced_ = false;
  Do(LeaderKnown{term_, 0, {}});
}

void Member::UpdateLeader(std::optional<Leader> leader) {
  const bool same = announced_ && leader.has_value() == leader_.has_value() &&
                    (!leader || leader->leader_revision == leader_->leader_revision);
  leader_ = std::move(leader);
  if (leader_) term_ = std::max(term_, leader_->value.term);
  if (same) return;
  announced_ = true;
  // A stale leader key of this process is reported as no leader.
  if (leader_ && leader_->value.owner != options_.owner) {
    hold_off_until_ = {};
    campaign_retry_ = {};  // Campaign immediately when this leader's key is deleted.
    campaigns_behind_ = 0;
    Tell({});  // Clear the problem that kept this process from leading.
    Do(LeaderKnown{leader_->value.term, leader_->value.owner, leader_->value.address});
  } else {
    Do(LeaderKnown{term_, 0, {}});
  }
  Do(LeadershipChanged{term_, false});
}

}  // namespace assent::txlog::etcd
