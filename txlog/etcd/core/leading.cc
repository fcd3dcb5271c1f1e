// The leading phase: batches, proposal results, read barriers, and stepping down.
#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "base/mutant.h"
#include "txlog/etcd/core/member.h"
#include "txlog/etcd/core/trouble.h"

namespace assent::txlog::etcd {
namespace {

// The in-flight limit grows by one after this many batches have been written in order.
constexpr uint64_t kBatchesPerWindowIncrease = 256;
// The leader steps down after this many responses show that a written batch is missing. One
// response would already prove it.
constexpr int kMissingPredecessorMax = 3;
// A leader steps down when etcd has accepted no write for this many lease periods, even if the
// lease is still being renewed.
constexpr int kLeasesWithoutAWrite = 2;

}  // namespace

// ---- Start and end of leadership ----------------------------------------------------------------

void Member::BecomeLeader(Revision leader_revision) {
  ASSENT_CHECK(phase_ == Phase::kFollowing);
  phase_ = Phase::kLeading;
  requests_.clear();
  campaign_ = removal_ = 0;
  ++watch_;
  Do(StopWatch{});
  leader_revision_ = leader_revision;
  term_ = campaign_term_;
  campaign_retry_ = {};
  campaigns_behind_ = 0;
  Tell({});
  leader_known_at_ = leader_revision;
  leader_ = Leader{leader_revision, {term_, options_.owner, options_.address}};
  Do(LeaderKnown{term_, options_.owner, options_.address});
  Do(LeadershipChanged{term_, true});
  std::vector<Applied> first = {{applied_.index + 1, term_, {}}};
  applied_ = {applied_.index + 1, term_, applied_.slot + 1};
  NoteApplied(kBatchBytes + kRecordBytes);
  Do(Apply{std::move(first)});
  window_broken_ = false;
  writes_failing_since_.reset();
  batch_retry_ = proof_retry_ = {};
  prove_at_ = now_ + options_.lease / 3;
  snapshot_wanted_ = false;
  // Delete any obsolete snapshots and batches that the previous leader has left.
  saving_ = Saving{.step = snapshot_.index == 0 ? Saving::Step::kNone : Saving::Step::kSweep};
}

// Stops sending. Batches that may have been written are in doubt; the applied stream resolves them.
void Member::StepDown(HealthProblem why) {
  std::vector<uint64_t> refused, in_doubt;
  for (const Sent& sent : window_) {
    auto& fate =
        sent.may_be_there() && !MutantOn(Mutant::kEtcdUnknownIsRefused) ? in_doubt : refused;
    fate.insert(fate.end(), sent.ids.begin(), sent.ids.end());
  }
  window_.clear();
  for (const Proposal& one : pending_) refused.push_back(one.id);
  pending_.clear();
  pending_bytes_ = 0;
  if (!refused.empty()) Do(ProposalFates{ProposalResult::kRefused, std::move(refused)});
  if (!in_doubt.empty()) Do(ProposalFates{ProposalResult::kInDoubt, std::move(in_doubt)});

  std::vector<uint64_t> reads = std::exchange(barriers_, {});
  if (round_) reads.insert(reads.end(), round_->ids.begin(), round_->ids.end());
  round_.reset();
  for (const Round& one : proved_) reads.insert(reads.end(), one.ids.begin(), one.ids.end());
  proved_.clear();
  proof_ = 0;
  if (!reads.empty()) Do(ReadsRefused{std::move(reads)});

  saving_ = {};
  // The leader is unknown until etcd has been read again, but it is not this process.
  leader_.reset();
  announced_ = false;
  Do(LeaderKnown{term_, 0, {}});
  Do(LeadershipChanged{term_, false});
  Tell({"this process lost leadership: " + why.what, std::move(why.alarm)});
  for (uint64_t id : std::exchange(resigning_, {})) {
    hold_off_until_ = now_ + options_.lease;
    Do(Resigned{id, true});
  }
  resignation_ = 0;
  if (settling_ != 0) {
    // The lease was revoked, or is left to expire. Renewing it would keep the leader key, and
    // prevent other processes from leading.
    lease_ = 0;
    lease_until_ = {};
    lease_retry_ = {};
    settling_ = 0;
  }
  leader_revision_ = 0;
  StartLoad(false);
}

void Member::LeadershipLost() {
  if (settling_ != 0) return;  // Settle may be the cause; its response has more information.
  StepDown({"another process became the leader, or the lease expired", {}});
}

// Steps down because etcd accepts no writes, after determining the results of the sent batches.
// Revoking the lease deletes the leader key, so no write of this term can succeed afterwards,
// however late it arrives. The batches in the log at that revision are durable, and the others will
// never be written. When out of space, every etcd version still serves the revocation and the read,
// whereas some reject all transactions.
void Member::Settle(HealthProblem why) {
  if (settling_ != 0) return;
  settling_why_ = std::move(why);
  if (MutantOn(Mutant::kEtcdSettlesInReign)) return ReadWrittenBatches(0);
  lease_request_ = 0;  // Ignore the response to an outstanding renewal.
  settling_ = next_request_++;
  Do(RevokeLease{settling_, lease_});
}

void Member::LeaseRevoked(const LeaseAnswered& event) {
  const bool open = std::any_of(window_.begin(), window_.end(),
                                [](const Sent& sent) { return sent.may_be_there(); });
  // If the lease had already ended, other leaders may have followed since.
  const bool known = event.what == LeaseAnswered::What::kGone && event.revision != 0;
  if (!open || !known) return StepDown(std::move(settling_why_));
  revision_ = std::max(revision_, event.revision);
  ReadWrittenBatches(event.revision);
}

void Member::ReadWrittenBatches(Revision at) {
  settling_ =
      Send({Kind::kSettle},
           {.then = {Range{
                .key = layout_.Log(applied_.slot + 1), .end = layout_.log_end(), .revision = at}}});
}

// If the read failed, it is not retried: batches that may have been written are in doubt.
void Member::SettleAnswered(Outcome& outcome) {
  const auto* done = std::get_if<Done>(&outcome);
  if (done != nullptr && done->ranges.size() == 1) {
    // If the leader key was deleted before the revocation, a slot may hold another leader's batch.
    const auto is_there = [&](const Sent& sent) {
      return std::any_of(done->ranges[0].begin(), done->ranges[0].end(), [&](const KeyValue& one) {
        return one.key == layout_.Log(sent.slot) && one.value == Encode(sent.batch);
      });
    };
    const auto first_missing = std::find_if_not(window_.begin(), window_.end(), is_there);
    if (first_missing != window_.begin()) DurableUpTo(std::prev(first_missing)->slot);
    for (Sent& sent : window_) {
      sent.request = 0;
      sent.unanswered = false;
    }
  }
  StepDown(std::move(settling_why_));
}

void Member::On(Resign& event) {
  if (phase_ != Phase::kLeading) return Do(Resigned{event.id, false});
  resigning_.push_back(event.id);
}

void Member::ResignWhenDone() {
  if (resigning_.empty() || resignation_ != 0 || !window_.empty() || !pending_.empty()) return;
  resignation_ =
      Send({Kind::kResign}, {.compares = {StillLeads()}, .then = {Delete{layout_.leader()}}});
}

Compare Member::StillLeads() const {
  return {.key = layout_.leader(), .revision = leader_revision_};
}

// ---- Batches ------------------------------------------------------------------------------------

void Member::On(Propose& event) {
  std::vector<uint64_t> refused;
  for (Proposal& one : event.proposals) {
    if (phase_ == Phase::kLeading && event.term == term_ && resigning_.empty() &&
        !one.record.empty() && one.record.size() <= kRecordBytesMax &&
        pending_bytes_ < options_.pending_bytes_max) {
      pending_bytes_ += one.record.size();
      pending_.push_back(std::move(one));
    } else {
      refused.push_back(one.id);
    }
  }
  if (!refused.empty()) Do(ProposalFates{ProposalResult::kRefused, std::move(refused)});
}

bool Member::MaySendBatch() const {
  if (pending_.empty() || window_broken_) return false;
  if (window_.empty()) return true;
  return window_.size() < in_flight_limit_ && pending_bytes_ >= options_.further_batch_bytes;
}

// Sends the pending proposals in as few batches as possible, while the window allows.
void Member::Pump() {
  while (MaySendBatch()) {
    const bool first = window_.empty();
    Sent sent{.slot = (first ? applied_.slot : window_.back().slot) + 1};
    sent.batch.term = term_;
    sent.batch.first_index = (first ? applied_.index : window_.back().batch.last_index()) + 1;
    uint64_t bytes = kBatchBytes;
    while (!pending_.empty()) {
      const uint64_t more = kRecordBytes + pending_.front().record.size();
      if (!sent.ids.empty() && bytes + more > batch_bytes_max_) break;
      bytes += more;
      pending_bytes_ -= pending_.front().record.size();
      sent.ids.push_back(pending_.front().id);
      sent.batch.records.push_back(std::move(pending_.front().record));
      pending_.pop_front();
    }
    window_.push_back(std::move(sent));
    SendBatch(window_.back());
  }
}

// The compares ensure that the batch is written only after its predecessor, at most once however
// often it is sent, and only while this term's leader key exists.
void Member::SendBatch(Sent& sent) {
  Txn txn;
  if (!MutantOn(Mutant::kEtcdNoFence)) txn.compares.push_back(StillLeads());
  if (!MutantOn(Mutant::kEtcdNoChain)) {
    txn.compares.push_back({.key = layout_.Log(sent.slot - 1), .is = Compare::Is::kGreater});
  }
  const std::string key = layout_.Log(sent.slot);
  txn.compares.push_back({.key = key});
  txn.then = {Put{key, Encode(sent.batch)}};
  txn.otherwise = {Range{.key = layout_.leader(), .keys_only = true},
                   Range{.key = key, .keys_only = true}};
  sent.predecessor_durable = sent.slot == applied_.slot + 1;
  sent.request = Send({Kind::kBatch, sent.slot}, std::move(txn));
  if (MutantOn(Mutant::kEtcdSentIsDurable)) {
    Do(ProposalFates{ProposalResult::kDurable, std::exchange(sent.ids, {})});
  }
}

// Resends all unconfirmed batches. Waits for all outstanding responses first, because the new
// requests would only overtake those still in flight.
void Member::SendAgain() {
  if (!window_broken_ || !Due(batch_retry_)) return;
  for (const Sent& sent : window_) {
    if (sent.request != 0) return;
  }
  window_broken_ = false;
  for (Sent& sent : window_) SendBatch(sent);
}

void Member::BatchAnswered(Slot slot, uint64_t request, Outcome& outcome) {
  auto sent = std::find_if(window_.begin(), window_.end(), [&](const Sent& one) {
    return one.slot == slot && one.request == request;
  });
  if (sent == window_.end()) return;  // A later batch proved that this one is durable.
  sent->request = 0;
  const auto* done = std::get_if<Done>(&outcome);
  if (done != nullptr && done->succeeded) return DurableUpTo(slot);
  const auto* not_done = std::get_if<NotDone>(&outcome);
  const bool no_space = not_done != nullptr && not_done->why == NotDone::Why::kNoSpace;
  // The request that exhausts the quota is executed, although it is answered with NOSPACE.
  const bool maybe = no_space && !MutantOn(Mutant::kEtcdFullIsRefused);
  if (maybe || std::holds_alternative<NoAnswer>(outcome)) sent->unanswered = true;
  if (settling_ != 0) return;
  if (done != nullptr) return BatchFailed(*sent, *done);
  window_broken_ = true;
  Failed(batch_retry_);
  if (not_done == nullptr || not_done->why == NotDone::Why::kBusy)
    return SettleIfWritesStalled(outcome);
  if (not_done->why != NotDone::Why::kTooLarge) {
    return Settle(HealthProblemOf("etcd rejected a log write", outcome));
  }
  batch_bytes_max_ = std::max<uint64_t>(batch_bytes_max_ / 2, 1);
  Settle(HealthProblemOf("etcd's max-request-bytes is too small", outcome));
}

// An unrecognized error may persist forever while etcd keeps renewing the lease, because renewals
// do not pass through its log.
void Member::SettleIfWritesStalled(const Outcome& outcome) {
  if (!writes_failing_since_) writes_failing_since_ = now_;
  if (now_ - *writes_failing_since_ < kLeasesWithoutAWrite * options_.lease) return;
  Settle(HealthProblemOf("writes to etcd have failed for too long", outcome));
}

void Member::BatchFailed(Sent& sent, const Done& done) {
  if (done.ranges.size() != 2) return Break("unexpected response from etcd to a write");
  const auto& leader = done.ranges[0];
  if (leader.empty() || leader[0].create_revision != leader_revision_) {
    return LeadershipLost();
  }
  // No other process writes the slot in this term: an earlier attempt succeeded, and its response
  // was lost.
  if (!done.ranges[1].empty()) return DurableUpTo(sent.slot);
  window_broken_ = true;
  if (sent.predecessor_durable) {
    // The predecessor is missing, although no leader deletes the last applied batch.
    Failed(batch_retry_);
    if (++sent.times_predecessor_missing < kMissingPredecessorMax) return;
    return StepDown(
        {"the group is damaged: another client deleted " + layout_.Log(sent.slot - 1) + " in etcd",
         {}});
  }
  // The batch has overtaken its predecessor, which is in flight or must be resent.
  in_flight_limit_ = std::max<uint64_t>(in_flight_limit_ / 2, 1);
  in_order_ = 0;
}

// A written batch proves that all earlier batches are written.
void Member::DurableUpTo(Slot slot) {
  std::vector<Applied> entries;
  std::vector<uint64_t> ids;
  while (!window_.empty() && window_.front().slot <= slot) {
    Sent& sent = window_.front();
    if (sent.request != 0) requests_.erase(sent.request);
    uint64_t bytes = kBatchBytes;
    for (std::string& record : sent.batch.records) {
      bytes += kRecordBytes + record.size();
      entries.push_back({++applied_.index, term_, std::move(record)});
    }
    applied_.slot = sent.slot;
    NoteApplied(bytes);
    ids.insert(ids.end(), sent.ids.begin(), sent.ids.end());
    window_.pop_front();
    if (++in_order_ % kBatchesPerWindowIncrease == 0) {
      in_flight_limit_ = std::min(in_flight_limit_ + 1, options_.batches_in_flight_max);
    }
  }
  batch_retry_ = {};
  writes_failing_since_.reset();
  if (!ids.empty()) Do(ProposalFates{ProposalResult::kDurable, std::move(ids)});
  Do(Apply{std::move(entries)});
  AnswerReads();
  WantSnapshot();
}

// ---- Reads --------------------------------------------------------------------------------------

// Reading this term's leader key through etcd's log, after the barrier arrived, proves that no
// other process had written until then. The committed entries are therefore those applied at the
// start of the term, plus batches sent before the barrier. The barrier waits for those batches.
void Member::On(ReadBarrier& event) {
  if (phase_ != Phase::kLeading) return Do(ReadsRefused{{event.id}});
  if (MutantOn(Mutant::kEtcdStaleRead) || MutantOn(Mutant::kEtcdTrustsItself))
    return Do(ReadReady{{event.id}});
  barriers_.push_back(event.id);
  barriers_behind_ = window_.empty() ? applied_.slot : window_.back().slot;
}

// Also runs periodically without a barrier, so that a leader notices when its key is deleted or
// etcd accepts no writes.
void Member::Prove() {
  if (round_ || !Due(proof_retry_) || (barriers_.empty() && now_ < prove_at_)) return;
  round_ = Round{std::exchange(barriers_, {}), barriers_behind_};
  prove_at_ = now_ + options_.lease / 3;
  proof_ = Send({Kind::kProve}, ReadThroughLog({Range{.key = layout_.leader(), .keys_only = true}},
                                               Put{.key = layout_.leader()}));
}

void Member::ProofAnswered(Outcome& outcome) {
  proof_ = 0;
  Round round = std::move(*round_);
  round_.reset();
  const auto* done = std::get_if<Done>(&outcome);
  if (done == nullptr) {
    // Retry these barriers together with those that arrived meanwhile.
    barriers_.insert(barriers_.begin(), round.ids.begin(), round.ids.end());
    barriers_behind_ = std::max(barriers_behind_, round.behind);
    Failed(proof_retry_);
    const auto* no = std::get_if<NotDone>(&outcome);
    if (no == nullptr || no->why == NotDone::Why::kBusy) return SettleIfWritesStalled(outcome);
    return Settle(HealthProblemOf("etcd rejected a log write", outcome));
  }
  const bool leads = done->ranges.size() == 1 && done->ranges[0].size() == 1 &&
                     done->ranges[0][0].create_revision == leader_revision_;
  if (!leads) {
    barriers_.insert(barriers_.begin(), round.ids.begin(), round.ids.end());
    return LeadershipLost();
  }
  proof_retry_ = {};
  writes_failing_since_.reset();
  if (MutantOn(Mutant::kEtcdReadSkipsWindow)) round.behind = 0;
  if (!round.ids.empty()) proved_.push_back(std::move(round));
  AnswerReads();
}

void Member::AnswerReads() {
  std::vector<uint64_t> ready;
  while (!proved_.empty() && proved_.front().behind <= applied_.slot) {
    ready.insert(ready.end(), proved_.front().ids.begin(), proved_.front().ids.end());
    proved_.pop_front();
  }
  if (!ready.empty()) Do(ReadReady{std::move(ready)});
}

}  // namespace assent::txlog::etcd
