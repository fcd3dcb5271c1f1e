// The following phase: applies the leader's writes, and campaigns when there is no leader.
#include <algorithm>

#include "base/mutant.h"
#include "txlog/etcd/core/member.h"
#include "txlog/etcd/core/trouble.h"

namespace assent::txlog::etcd {
namespace {

// The log is reloaded after this many campaigns have failed on an outdated view of it, because a
// stalled watch reports no error.
constexpr int kCampaignsBehindMax = 5;

}  // namespace

void Member::On(Watched& event) {
  if (event.watch != watch_ || phase_ != Phase::kFollowing) return;
  std::vector<Applied> entries;
  bool fits = true;
  for (const Change& change : event.changes) {
    revision_ = std::max(revision_, change.now.mod_revision);
    if (IsOwnCampaignWin(change)) {
      // The owner must learn of its leadership before it receives the first entry of the term.
      if (!entries.empty()) Do(Apply{std::move(entries)});
      return BecomeLeader(change.now.create_revision);
    }
    fits = fits && !broken_ && TakeChange(change, &entries);
    if (!fits || broken_) break;
  }
  if (!entries.empty()) Do(Apply{std::move(entries)});
  if (!fits && !broken_) StartLoad(true);
}

void Member::On(WatchEnded& event) {
  if (event.watch != watch_ || phase_ != Phase::kFollowing) return;
  if (!event.message.empty()) Tell({"the etcd watch was interrupted: " + event.message, {}});
  StartLoad(true);
}

// The watch may report a successful campaign before its response arrives. All earlier entries are
// applied by then, and no other write can have come in between.
bool Member::IsOwnCampaignWin(const Change& change) const {
  if (campaign_ == 0 || change.deleted || change.now.key != layout_.leader()) return false;
  const std::optional<LeaderValue> value = ParseLeader(change.now.value);
  return value && value->owner == options_.owner && value->term == campaign_term_ &&
         applied_.slot == campaign_slot_;
}

// Returns false if an earlier change is missing or this one can't be parsed. The caller reloads.
bool Member::TakeChange(const Change& change, std::vector<Applied>* entries) {
  const KeyValue& now = change.now;
  if (now.key == layout_.identity()) {
    Break("the group under " + options_.prefix +
          " in etcd was removed or replaced, possibly by a restore: restart this process");
    return true;
  }
  if (now.key == layout_.leader()) {
    // The response to a campaign may have reported a newer state.
    if (now.mod_revision <= leader_known_at_) return true;
    leader_known_at_ = now.mod_revision;
    if (change.deleted) {
      UpdateLeader({});
      return true;
    }
    std::optional<LeaderValue> value = ParseLeader(now.value);
    if (!value) return false;
    UpdateLeader(Leader{now.create_revision, std::move(*value)});
    return true;
  }
  if (change.deleted) return true;                // Batches that a snapshot covers.
  if (now.key == layout_.lineage()) return true;  // Needed only at startup.
  if (now.key == layout_.term()) {
    const std::optional<Term> term = ParseTerm(now.value);
    if (!term) return false;
    term_ = std::max(term_, *term);
    term_changed_ = std::max(term_changed_, now.mod_revision);
    return true;
  }
  if (now.key == layout_.snapshot()) {
    const std::optional<SnapshotValue> value = ParseSnapshot(now.value);
    // The snapshot's last batch was written earlier, so it must already be applied here.
    if (!value || value->slot > applied_.slot) return false;
    NoteSnapshot(*value, now.mod_revision);
    return true;
  }
  const std::optional<Slot> slot = layout_.SlotOf(now.key);
  if (!slot) return false;
  return *slot <= applied_.slot || Take(*slot, now.value, entries);
}

// Deletes a leader key that names this process although it is not leading, because a response was
// lost or the lease expired by the local clock. No other process can lead while the key exists.
void Member::RemoveOwnKey() {
  if (!leader_ || leader_->value.owner != options_.owner) return;
  if (campaign_ != 0 || removal_ != 0) return;
  if (!Due(campaign_retry_)) return;
  removal_ = Send({Kind::kRemoveOwnKey},
                  {.compares = {{.key = layout_.leader(), .revision = leader_->leader_revision}},
                   .then = {Delete{layout_.leader()}}});
  // The watch reports the deletion. Until then, back off instead of resending at every step.
  Failed(campaign_retry_);
}

// One transaction creates the leader key, increments the term and appends the term's first entry.
// It succeeds only if etcd's log ends at the last applied slot, so a leader has applied all
// entries.
void Member::Campaign() {
  if (leader_ || campaign_ != 0 || !LeaseHolds() || now_ < hold_off_until_) return;
  if (!Due(campaign_retry_)) return;
  const Term term = term_ + (MutantOn(Mutant::kEtcdTermNotRaised) ? 0 : 1);
  Txn txn;
  txn.compares = {
      {.key = layout_.identity(), .what = Compare::What::kModRevision, .revision = identity_made_},
      {.key = layout_.leader()},
      {.key = layout_.term(), .what = Compare::What::kModRevision, .revision = term_changed_},
      {.key = layout_.Log(applied_.slot), .is = Compare::Is::kGreater}};
  if (!MutantOn(Mutant::kEtcdLeadsBehind)) {
    txn.compares.push_back({.key = layout_.Log(applied_.slot + 1)});
  }
  Batch first{.term = term, .first_index = applied_.index + 1, .records = {""}};
  txn.then = {
      Put{layout_.leader(), Text(LeaderValue{term, options_.owner, options_.address}), lease_},
      Put{layout_.term(), TermText(term)}, Put{layout_.Log(applied_.slot + 1), Encode(first)}};
  if (!options_.lineage.empty()) txn.then.push_back(Put{layout_.lineage(), options_.lineage});
  txn.otherwise = {Range{layout_.leader()}};
  campaign_ = Send({Kind::kCampaign}, std::move(txn));
  campaign_term_ = term;
  campaign_slot_ = applied_.slot;
}

void Member::CampaignAnswered(Outcome& outcome) {
  campaign_ = 0;
  if (const auto* done = std::get_if<Done>(&outcome)) {
    if (done->succeeded && applied_.slot == campaign_slot_) return BecomeLeader(done->revision);
    Failed(campaign_retry_);
    if (done->ranges.size() == 1 && !done->ranges[0].empty()) {
      const KeyValue& leader = done->ranges[0][0];
      std::optional<LeaderValue> value = ParseLeader(leader.value);
      if (value && done->revision > leader_known_at_) {
        leader_known_at_ = done->revision;
        UpdateLeader(Leader{leader.create_revision, std::move(*value)});
      }
    } else if (++campaigns_behind_ >= kCampaignsBehindMax) {
      StartLoad(true);
    }
    return;
  }
  Failed(campaign_retry_);
  // If the key was created nevertheless, the watch reports it, and RemoveOwnKey deletes it.
  Tell(HealthProblemOf("cannot acquire leadership in etcd", outcome));
}

}  // namespace assent::txlog::etcd
