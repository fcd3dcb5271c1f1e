// Grants one-phase commits, and learns their outcomes from the application or from the database
// (docs/internals/protocols.md 5.6).
#pragma once

#include <deque>

#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class OnePhaseCommits {
 public:
  OnePhaseCommits(Node& node, LiveTransactions& live, RecordedTransactions& recorded,
                  OnePhaseLog& log, Inspections& inspections)
      : node_(node), live_(live), recorded_(recorded), log_(log), inspections_(inspections) {}

  // Answers the call, now or later, unless it needs the steps of an active transaction or of
  // two-phase commit.
  bool Takes(CommitCall& call);
  // For LocalCommit::kWanted. Whether the session may commit.
  bool Grant(CommitCall& call);

  // Statements of the application. Both ignore other transactions.
  void Committed(const Gid& gid);
  // True if another caller has claimed a commit, so the answer must be corrected to ABORTED.
  bool NeverCommits(const Gtrid& gtrid);

  // If the transaction is granted, asks its database. Then runs `answer`.
  void Refresh(const Gtrid& gtrid, Task answer);

 private:
  // Null: no agent has answered.
  using Done = std::function<void(const branch::Inspection*)>;
  struct Question {
    link::InspectedBranch branch;
    Done done;
  };

  // The questions for one resource. One round runs at a time.
  struct Queue {
    std::deque<Question> unsent;
    bool asking = false;
    size_t failed_rounds = 0;  // Selects the agent.
  };

  // Whether it is a one-phase gtrid that is not live and has no known outcome.
  bool IsUnaccounted(const Gtrid& gtrid) const;
  bool HasReader(const std::string& resource);
  void Learn(const Gtrid& gtrid, const LocalCommitEnded& end);
  void Ask(const Ticket& writer, Done done);
  void SendQuestions();
  void SendRound(Queue& queue);
  // Whether the outcome is unprovable.
  bool Judge(const branch::Inspection* answer);
  void ScheduleSweep();
  void Sweep();

  Node& node_;
  LiveTransactions& live_;
  RecordedTransactions& recorded_;
  OnePhaseLog& log_;
  Inspections& inspections_;
  std::map<std::string, Queue> queues_;
  bool sweep_due_ = false;
};

}  // namespace assent::coordinator
