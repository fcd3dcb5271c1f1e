// Serves an Open within a snapshot from the branch that already exists, and passes on all others.
#pragma once

#include "participant-agent/server/driver/openings.h"
#include "participant-agent/server/driver/statement_calls.h"

namespace assent::agent {

class SnapshotOpens {
 public:
  SnapshotOpens(const Clock& clock, const BranchTable& branches, Openings& openings,
                StatementCalls& statements)
      : clock_(clock), branches_(branches), openings_(openings), statements_(statements) {}

  void On(OpenAsked& event);

 private:
  const Clock& clock_;
  const BranchTable& branches_;
  Openings& openings_;
  StatementCalls& statements_;
};

}  // namespace assent::agent
