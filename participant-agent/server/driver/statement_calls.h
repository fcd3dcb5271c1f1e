// Execute and ExecuteStream: runs each seq of a branch once, and stores its reply for retries.
#pragma once

#include "participant-agent/core/work_sequence.h"
#include "participant-agent/server/driver/openings.h"

namespace assent::agent {

class StatementCalls {
 public:
  // The total size of the large replies that are stored for retries.
  static constexpr size_t kLargeAnswersMax = size_t{64} << 20;

  StatementCalls(BranchTable& branches, Openings& openings)
      : branches_(branches), openings_(openings) {}

  void On(ExecuteAsked& event);
  void On(StreamAsked& event);
  void On(WorkDone& event);
  // The vote goes out with the reply to the statements that prepared the branch.
  void SetVerdict(const Gid& gid, const LiveBranch& live, Verdict verdict) {
    CallsOf(gid, live).verdict = std::move(verdict);
  }
  void DropLargeReplies(const Gid& gid, const LiveBranch& live);
  void Erase(const Gid& gid) { calls_.erase(gid); }
  void FailAll(const CallError& error);

 private:
  struct Calls {
    WorkSequence sequence;
    uint64_t digest = 0;                        // Of the last Work.
    std::vector<Reply<ExecuteAnswer>> waiting;  // For the running seq.
    std::shared_ptr<RowStream> stream;          // Set if that seq is an ExecuteStream.
    std::optional<Verdict> verdict;
    Worked stored;            // The reply to the last seq, unless Open ran it.
    bool streamed = false;    // The last seq was an ExecuteStream, which is not stored.
    size_t stored_bytes = 0;  // 0 unless the reply is large.
    bool stored_dropped = false;
  };

  Calls& CallsOf(const Gid& gid, const LiveBranch& live);
  std::optional<CallError> WhyNotNext(const LiveBranch& live, const Calls& calls,
                                      uint64_t seq) const;
  // The reply to the last seq, if it is still stored.
  std::optional<Worked> Replay(const LiveBranch& live, const Calls& calls) const;
  void KeepLargeReply(const Gid& gid, size_t bytes);

  BranchTable& branches_;
  Openings& openings_;
  std::unordered_map<Gid, Calls> calls_;  // Only for branches in the table.
  std::deque<Gid> large_;                 // Branches with a large stored reply, newest first.
};

}  // namespace assent::agent
