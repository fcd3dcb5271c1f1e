// Routes Prepare, Commit, Abort and ballot requests to branches and voters, adopting unknown
// branches.
#pragma once

#include "participant-agent/server/driver/branch_table.h"
#include "participant-agent/server/driver/lock_monitor.h"

namespace assent::agent {

class Orders {
 public:
  Orders(const Options& options, Journal& journal, const Clock& clock, DedupLog& log,
         Coordinators& coordinators, Resources& resources, VoterTable& seats, BranchTable& branches,
         LockMonitor& locks)
      : options_(options),
        journal_(journal),
        clock_(clock),
        log_(log),
        coordinators_(coordinators),
        resources_(resources),
        seats_(seats),
        branches_(branches),
        locks_(locks) {}

  void Prepare(const Peer& peer, const link::PrepareOrder& order);
  void Finish(const link::FinishOrder& order);
  void On(FinishDone& event);
  void AskVoters(const Peer& peer, const std::vector<link::VoterAsked>& asks);

 private:
  void Recall(const Peer& peer, const link::PrepareOrder& order);
  // Finishes a read-only voter, which leaves no trace in the database. False for other branches.
  bool FinishReader(const link::FinishOrder& order);
  void FinishWithOwnEvidence(link::FinishOrder order);

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  DedupLog& log_;
  Coordinators& coordinators_;
  Resources& resources_;
  VoterTable& seats_;
  BranchTable& branches_;
  LockMonitor& locks_;
};

}  // namespace assent::agent
