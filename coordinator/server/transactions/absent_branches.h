// Asks the other agents of a resource about a branch that one of them found absent, records a
// hazard if none has finished it, and withdraws the hazard if one says so later
// (docs/internals/protocols.md 10.2).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/commit/absence.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class AbsentBranches {
 public:
  AbsentBranches(Node& node, FinishingTransactions& finishing, RecordedTransactions& recorded)
      : node_(node), finishing_(finishing), recorded_(recorded) {}

  // ---- Agents ----
  // Returns false if the report needs normal handling.
  bool Takes(const std::string& agent, const FinishReported& report);
  void Claimed(const std::string& agent, const link::Claim& claim);
  // Votes and inquiries are answered with the decision, even for an absent branch.
  void NoteQuestions(const std::string& agent, const link::AgentInput& input);

  // ---- The log ----
  void Recorded(const Gid& gid);       // HEUR was applied.
  void Forgotten(const Gtrid& gtrid);  // FORGET was applied.
  void OnLeadershipGained();
  void OnLeadershipLost();

  // Repeats questions and proposals.
  void TimerFired();

 private:
  struct Entry {
    Absence core;
    std::string detail;  // For HEUR.
    MonotonicTime wait_until;
    std::set<std::string> unacknowledged{};  // Agents that keep their report until a forget.
    std::set<std::string> contradicting{};   // These keep it until an operator forgets the hazard.
    bool on_record = false;
    bool proposed = false;  // Since the timer last fired.
  };

  // Null if the group does not know the decision.
  Entry* Add(const Gid& gid, const std::string& reporter, const std::string& detail);
  void Ask(const Gid& gid, const Entry& entry);
  // Takes the next step. May erase the entry.
  void Review(const Gid& gid);
  void ReviewRecorded(const Gid& gid, Entry& entry);
  bool IsRefuted(const Gid& gid) const;
  bool MayWithdraw(const Gtrid& gtrid) const;
  void Acknowledge(const Gid& gid, Entry& entry);
  void SetTimer();

  std::optional<bool> IsToCommit(const Gid& gid) const;
  bool IsPending(const Gid& gid) const;
  std::set<std::string> Awaited(const Gid& gid, const Entry& entry) const;
  std::vector<Heuristic> RecordsOf(const Gtrid& gtrid) const;
  std::optional<Heuristic> RecordOf(const Gid& gid) const;

  Node& node_;
  FinishingTransactions& finishing_;
  RecordedTransactions& recorded_;
  std::map<Gid, Entry> entries_;
  std::optional<TimerQueue::Id> timer_;
};

}  // namespace assent::coordinator
