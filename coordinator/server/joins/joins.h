// Serves StartJoin and FinishJoin, and holds Commit back while a join is unfinished
// (docs/internals/protocols.md 5.5). Joins are kept in memory only: an undecided transaction does
// not outlive its leader either.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "coordinator/core/transactions/join_table.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/attending_clients.h"
#include "coordinator/server/transactions/live_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

#include "coordinator/server/joins/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Joins {
 public:
  // `commit` handles a released call again from the start.
  Joins(Node& node, LiveTransactions& live, RecordedTransactions& recorded,
        const AttendingClients& clients, std::function<void(CommitCall&)> commit)
      : node_(node),
        live_(live),
        recorded_(recorded),
        clients_(clients),
        commit_(std::move(commit)) {}

  void Start(StartJoinCall& call);
  void Finish(FinishJoinCall& call);
  // Returns true if it has taken the call, because a join is unfinished.
  bool Holds(CommitCall& call);

  // Appends the votes that the transaction's joins have given.
  void AddTickets(CommitCall& call) const;
  // nullopt if the transaction, and the join that the call names, accept a branch.
  std::optional<Refusal> WhyNoBranch(const AddBranchCall& call) const;

  void TimerFired(const Gtrid& gtrid);
  void TransactionDecided(const Gtrid& gtrid, bool committed_without_record);
  // Forgets all joins, and refuses the held calls.
  void OnLeadershipLost(const Refusal& why);

 private:
  struct Joined {
    JoinTable table;
    std::map<Gid, Ticket> tickets;
    std::vector<CommitCall> held;
    std::optional<MonotonicTime> held_since;  // Of the first Commit: retries don't extend the wait.
    std::optional<TimerQueue::Id> timer;
  };

  // The outcome so far, or why this node can't tell.
  Answer<FinishJoinAnswer> OutcomeOf(const Gtrid& gtrid);
  void KeepTickets(FinishJoinCall& call, Joined& joined);
  Refusal NotActive(const Gtrid& gtrid);
  // Sets the timer to the time at which the held calls are released.
  void Schedule(const Gtrid& gtrid, Joined& joined);

  Node& node_;
  LiveTransactions& live_;
  RecordedTransactions& recorded_;
  const AttendingClients& clients_;
  const std::function<void(CommitCall&)> commit_;
  std::map<Gtrid, Joined> all_;
};

}  // namespace assent::coordinator
