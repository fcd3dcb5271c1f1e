#include "coordinator/server/driver/group_keeper.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "base/log/log.h"
#include "base/mutex.h"

namespace assent::coordinator {
namespace {

// Durations count calls of Look. Leaders and members change only after the need has lasted this
// long, which gives a restarting node time to return.
constexpr int kSteady = 3;
constexpr int kWithoutFirst = 10;     // Longer than an election takes.
constexpr int kWithoutFirstMax = 60;  // Then transfer even if transactions abort.
constexpr int kRest = 2;              // Pause after a transfer, until all nodes know of it.
constexpr int kRestFailed = 30;       // Pause after a failed one; doubles up to an hour.
constexpr int kRestMax = 3'600;
constexpr int kCalm = 600;  // Earlier transfers are forgotten after this long without any due.

// Transactions that last longer prevent the transfer.
constexpr std::chrono::seconds kGroupDrain{1};

}  // namespace

struct GroupKeeper::Seen {
  void Note(uint32_t group, txlog::GroupProgress progress) EXCLUDES(mutex) {
    MutexLock lock(mutex);
    groups[group] = std::move(progress);
  }
  GroupsSeen All() EXCLUDES(mutex) {
    MutexLock lock(mutex);
    return groups;
  }

  std::atomic<bool> move_failed = false;
  std::atomic<int> rest_failed = kRestFailed;  // After the next failure.
  Mutex mutex;
  GroupsSeen groups GUARDED_BY(mutex);
};

GroupKeeper::GroupKeeper(Drivers& drivers, uint64_t node_id, Members members)
    : drivers_(drivers), node_id_(node_id), members_(members), seen_(std::make_shared<Seen>()) {}

void GroupKeeper::Look() {
  const uint32_t groups = drivers_.count();
  if (groups == 1) return;
  drivers_.NextTurn();
  GroupsSeen before = seen_->All();
  for (uint32_t group = 0; group < groups; ++group) {
    drivers_.Find(group)->TryPost(
        MembersCall{.reply = [seen = seen_, group](Answer<txlog::GroupProgress> answer) {
          auto* progress = std::get_if<txlog::GroupProgress>(&answer);
          if (progress != nullptr) seen->Note(group, std::move(*progress));
        }});
  }
  if (before.size() != groups) return;
  if (members_ == Members::kOwn) {
    FollowMembers(before);
    GiveUpWithoutFirst(before);
  }
  // Retired groups cause no load.
  before.erase(before.lower_bound(drivers_.open()), before.end());
  SpreadLeads(before);
}

void GroupKeeper::SpreadLeads(const GroupsSeen& groups) {
  if (seen_->move_failed.exchange(false)) {
    rest_ = seen_->rest_failed.load();
    seen_->rest_failed.store(std::min(2 * rest_, kRestMax));
  }
  if (rest_ > 0) {
    --rest_;
    return;
  }
  const std::optional<LeadMove> move =
      NextMove(node_id_, groups, members_ == Members::kOwn, drivers_.Unreached());
  calm_ = move ? 0 : std::min(calm_ + 1, kCalm);
  if (calm_ == kCalm) {
    moves_ = 0;
    moves_of_.clear();
  }
  uneven_ = move ? uneven_ + 1 : 0;
  if (uneven_ < kSteady) return;
  // With etcd, the wrong node may claim leadership repeatedly. With Raft, a node that is cut off
  // from group 0 returns it each time.
  const int in_vain = members_ == Members::kOwn ? moves_of_[move->group]++ : moves_++ / 4;
  rest_ = std::min(kRest << std::min(in_vain, 16), kRestMax);
  LogInfo("lead_spreads", {{"group", move->group}, {"to", move->to}});
  drivers_.Find(move->group)
      ->TryPost(TransferCall{.to = members_ == Members::kOwn ? move->to : 0,
                             .drain = kGroupDrain,
                             .reply =
                                 [seen = seen_](const Answer<MembershipAnswer>& answer) {
                                   if (std::holds_alternative<Refusal>(answer)) {
                                     seen->move_failed.store(true);
                                   } else {
                                     seen->rest_failed.store(kRestFailed);
                                   }
                                 },
                             .spares_live = true});
}

void GroupKeeper::GiveUpWithoutFirst(const GroupsSeen& groups) {
  const std::vector<LeadMove> moves = MovesWithoutFirst(node_id_, groups);
  without_first_ = moves.empty() ? 0 : without_first_ + 1;
  if (without_first_ == 0 || without_first_ % kWithoutFirst != 0) return;
  for (const LeadMove& move : moves) {
    LogWarning(
        "lead_given_up",
        {{"group", move.group}, {"to", move.to}, {"reason", "the leader of group 0 is unknown"}});
    drivers_.Find(move.group)
        ->TryPost(TransferCall{.to = move.to,
                               .drain = kGroupDrain,
                               .reply = [](const Answer<MembershipAnswer>&) {},
                               .spares_live = without_first_ < kWithoutFirstMax});
  }
}

void GroupKeeper::FollowMembers(const GroupsSeen& groups) {
  const txlog::Group& first = groups.at(0).group;
  for (const auto& [group, seen] : groups) {
    if (group == 0) continue;
    auto change = NextChange(node_id_, first, seen);
    int& for_looks = changed_members_[group];
    for_looks = change ? for_looks + 1 : 0;
    if (for_looks < kSteady) continue;
    for_looks = 0;
    drivers_.Find(group)->TryPost(ChangeCall{
        .change = *std::move(change), .reply = [group](const Answer<MembershipAnswer>& answer) {
          const auto* refusal = std::get_if<Refusal>(&answer);
          // Another node may be leader by now and will take care of it.
          if (refusal == nullptr || refusal->status.code() == Code::kUnavailable) return;
          LogWarning("member_change_failed",
                     {{"group", group}, {"reason", refusal->status.message()}});
        }});
  }
}

}  // namespace assent::coordinator
