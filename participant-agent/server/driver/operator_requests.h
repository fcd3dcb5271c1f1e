// Answers the inspections, examinations and queries that coordinators forward for operators.
#pragma once

#include "participant-agent/server/driver/health_reporter.h"

namespace assent::agent {

class OperatorRequests {
 public:
  OperatorRequests(const Options& options, Journal& journal, const Clock& clock,
                   Coordinators& coordinators, Resources& resources, VoterTable& seats,
                   BranchTable& branches, HealthReporter& health)
      : options_(options),
        journal_(journal),
        clock_(clock),
        coordinators_(coordinators),
        resources_(resources),
        seats_(seats),
        branches_(branches),
        health_(health) {}

  void Inspect(const Peer& peer, const link::InspectAsked& asked);
  void On(InspectionDone& event);
  void Examine(const Peer& peer, const link::ExamineAsked& asked);
  void On(ExaminationDone& event);
  void Query(const Peer& peer, const link::QueryAsked& asked, bool policy_enforced);
  void On(QueryNews& event);

 private:
  // Evidence about transactions whose decision was lost (docs/internals/protocols.md 10.1).
  std::vector<link::BranchFact> FactsFor(const link::InspectAsked& asked) const;
  void ReportJournal(const Peer& peer, const link::InspectAsked& asked);

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  Coordinators& coordinators_;
  Resources& resources_;
  VoterTable& seats_;
  BranchTable& branches_;
  HealthReporter& health_;
};

}  // namespace assent::agent
