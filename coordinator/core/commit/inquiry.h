// Answers the outcome inquiries of agents and clients. The safety of presumed abort rests on these
// functions. Their test table is docs/internals/protocols.md section 4.3, where the first matching
// row applies.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/core/decision_table.h"
#include "coordinator/core/types.h"

namespace assent::coordinator {

// The state of the replica that receives the inquiry.
struct NodeView {
  bool leader = false;
  Term term = 0;
  bool own_entry_applied = false;  // Its term's no-op is applied, so it has all older decisions.
  uint64_t next_seq = 0;           // The seq that Begin issues next in this term.
  const OnePhaseEnds* unlogged = nullptr;  // Outcomes that are not in the table yet.
};

// The state of a transaction, or of one of its gids, in this leader's memory.
enum class Live {
  kNone,
  kActive,     // ACTIVE or PREPARING.
  kProposed,   // A commit record is in flight.
  kVoid,       // Live, but a newer attempt has replaced this gid: no record will ever list it.
  kLeftToApp,  // Committed; during finish_grace the application commits it, not the agent.
};

using link::AgentAnswer;

enum class ClientAnswer {
  kRetry,
  kForeign,
  kCommitted,
  kAborted,
  kPending,
  kUnknown,
  kExpired,
  kNeverIssued
};

AgentAnswer AnswerAgent(const Gid& gid, const NodeView& node, Live live,
                        const DecisionTable& table);
// For a one-phase gtrid that is not live, kUnknown means that only its owner can supply the
// outcome.
ClientAnswer AnswerClient(const Gtrid& gtrid, const NodeView& node, Live live,
                          const DecisionTable& table);

}  // namespace assent::coordinator
