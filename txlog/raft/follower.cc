// Receiving from a leader: entries and heartbeats (paper 5.3).
#include <algorithm>
#include <string>
#include <utility>

#include "base/mutant.h"
#include "txlog/raft/core.h"

namespace assent::txlog::raft {

void Raft::Core::FollowLeader(NodeId leader) {
  if (role_ == Role::kLeader) {
    return Break("member " + std::to_string(leader) + " claims leadership in term " +
                 std::to_string(hard_state_.term) + ", in which this node is the leader");
  }
  if (role_ != Role::kFollower || leader_ != leader) BecomeFollower(hard_state_.term, leader);
  ResetElectionTimer();
}

// The memory limit applies only while committed entries wait to be applied, which will free memory.
// Uncommitted entries may need further entries before they can commit.
bool Raft::Core::HasRoom() const {
  if (disk_full_) return false;
  return unapplied_bytes_ <= options_.unapplied_bytes_max || commit_ <= applied_;
}

void Raft::Core::Refuse(const Message& message, const AppendEntries& body) {
  AppendReply reply{.prev_index = body.prev_index};
  if (body.prev_index > log_.last_index()) {
    reply.conflict_index = log_.last_index() + 1;
  } else {
    reply.conflict_term = *log_.TermAt(body.prev_index);
    reply.conflict_index = std::max(log_.FirstOfRun(body.prev_index), commit_ + 1);
  }
  SendTo(message.from, reply);
}

// Raft guarantees that the logs match up to the commit index, unless nodes have lost fsynced data.
void Raft::Core::CheckAgainstCommitted(Index index, Term term) {
  if (index == 0 || index > commit_) return;
  const std::optional<Term> local = log_.TermAt(index);
  if (!local || *local == term) return;
  Break("the leader's entry " + std::to_string(index) + " has term " + std::to_string(term) +
            ", but the locally committed entry has term " + std::to_string(*local),
        /*diverged=*/true);
}

void Raft::Core::Handle(const Message& message, AppendEntries& body) {
  std::vector<Entry>& entries = body.entries;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (entries[i].index != body.prev_index + 1 + i) return;  // Malformed message.
  }
  FollowLeader(message.from);
  if (broken_) return;
  AppendReply reply{.success = true, .prev_index = body.prev_index};
  reply.match = body.prev_index + entries.size();

  CheckAgainstCommitted(body.prev_index, body.prev_term);
  for (const Entry& entry : entries) CheckAgainstCommitted(entry.index, entry.term);
  if (broken_) return;
  if (body.prev_index >= commit_ && log_.TermAt(body.prev_index) != body.prev_term &&
      !(MutantOn(Mutant::kRaftPrevNotChecked) && body.prev_index <= log_.last_index())) {
    return Refuse(message, body);
  }
  size_t known = 0;
  while (known < entries.size()) {
    const Entry& entry = entries[known];
    if (entry.index > commit_ && log_.TermAt(entry.index) != entry.term) break;
    ++known;
  }
  // A matching entry says nothing about the entries after it, so all of them are kept. A reordered
  // message must not truncate entries that were acknowledged since it was sent.
  if (MutantOn(Mutant::kRaftTruncateOnMatch)) {
    known = std::min<size_t>(known, commit_ > body.prev_index ? commit_ - body.prev_index : 0);
  }
  if (known < entries.size()) {
    if (HasRoom()) {
      entries.erase(entries.begin(), entries.begin() + static_cast<ptrdiff_t>(known));
      const bool truncate = entries.front().index <= log_.last_index();
      AppendToLog(std::move(entries), truncate);
      if (broken_) return;
    } else {
      reply.no_room = true;
      reply.match = body.prev_index + known;
    }
  }
  received_ = std::max(received_, reply.match);
  const Index verified = MutantOn(Mutant::kRaftApplyUncommitted) ? log_.last_index() : reply.match;
  AdvanceCommit(std::min(body.commit, verified));
  SendTo(message.from, reply, reply.match);
}

void Raft::Core::Handle(const Message& message, const Heartbeat& body) {
  FollowLeader(message.from);
  if (broken_) return;
  // A heartbeat's commit index covers only entries that this node acknowledged, and so still has.
  AdvanceCommit(std::min(body.commit, log_.last_index()));
  SendTo(message.from, HeartbeatReply{.read_round = body.read_round,
                                      .sent = body.sent,
                                      .received = received_,
                                      .match = std::min(received_, forced_)});
}

}  // namespace assent::txlog::raft
