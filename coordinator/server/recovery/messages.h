// The calls that inspect and resolve transactions manually.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/core/recovery/resolution.h"
#include "coordinator/server/state/replies.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// An operator's Rollback.
struct EndCall {
  Gtrid gtrid;
  Reply<RollbackAnswer> reply;
  Operator by{};
};

struct InDoubtView {
  TransactionView transaction;
  Duration decided{};  // Time since the decision; zero if unknown.
  std::vector<branch::Inspection> inspections;
  Advice advice{};
};
struct InDoubtAnswer {
  std::vector<InDoubtView> transactions;
  bool more = false;
  std::vector<UnaskedResource> unasked;
};
struct InDoubtCall {
  std::optional<Gtrid> gtrid;  // Only this one, whatever its state.
  std::string resource;        // Empty matches any, as for the label.
  std::string label;
  Duration older_than{};
  uint32_t limit = 100;
  std::optional<Gtrid> after;
  bool inspect = false;
  Reply<InDoubtAnswer> reply;
};

struct Orphan {
  Gid gid;
  std::string listed_by;  // Resource.
  std::string kind;       // Of its database.
  std::optional<std::chrono::milliseconds> prepared_for;
  std::string reason;
  Advice advice{};
};
struct OrphansAnswer {
  std::vector<Orphan> orphans;
  std::vector<UnaskedResource> unasked;
};
struct OrphansCall {
  Reply<OrphansAnswer> reply;
};

struct ResolvedBranch {
  BranchPlan plan;
  std::optional<BranchState> state;  // How it ended, once carried out.
  std::string detail;
};
struct ResolveAnswer {
  std::vector<ResolvedBranch> branches;
  std::string plan;  // Pass it back to confirm. Empty: nothing to do.
  std::vector<UnaskedResource> unasked;
  std::string breaks;  // As in ResolutionPlan.
  // As in assent.v1.ResolveReply.
  std::string asked_by{};
  Duration approve_within{};
  Advice advice{};
  bool staged = false;  // The plan aborts a parallel commit through the log.
};
struct ResolveCall {
  Gtrid gtrid;
  std::optional<Bqual> only;  // Only this branch.
  ResolutionRequest request{};
  std::string plan;  // Empty: dry run.
  Reply<ResolveAnswer> reply;
  Operator by{};
};

}  // namespace assent::coordinator
