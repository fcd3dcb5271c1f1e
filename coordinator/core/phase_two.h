// Phase two: COMMIT to every listed branch until each is done, then END
// (docs/internals/protocols.md sections 4.1 and 10). Begins from a decision, at the leader that
// brought it about or at any later one: it needs nothing else. An aborted three-phase commit is
// ended in the same way, with ABORT (section 7): until then its voters must keep what they know.
//
// The leader that proposed it also knows the app-held branches. One that the application ends by
// itself (Finisher::kApp) is left to it at first (section 5): its agent is told only when
// finish_grace has passed without a report. A later leader tells every agent at once; what a
// finisher must know of the application's session stands in the evidence.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "coordinator/core/types.h"

namespace assent::coordinator {

// ---- What can happen --------------------------------------------------------------------------

// This node leads and has applied the decision; also after a restart.
struct StartPhaseTwo {};
// finish_grace has passed since the decision.
struct GracePassed {};
// Time to tell again whoever has not answered: `resource` has an agent (again), or the resend timer
// of the driver fired (empty: all).
struct TellAgain {
  std::string resource;
};
struct BranchEnded {
  Gid gid;
  BranchEnd end = BranchEnd::kCommitted;
  std::string detail;
};
// The application says that it has committed this branch by itself. Counts only for one that is its
// own to end.
struct ApplicationReported {
  Gid gid;
};
// The application's commit did not find this branch.
struct ApplicationMissed {
  Gid gid;
};
// Not done yet; for people.
struct BranchWaits {
  Gid gid;
  std::string detail;
  bool absent = false;  // No more orders: each would leave a WILL (protocols.md 10.2).
};
// HEUR is on record: applied now, or found in the table after a restart.
struct HeuristicLogged {
  Gid gid;
  BranchEnd end = BranchEnd::kHazard;
  std::string detail;
};
using PhaseTwoEvent =
    std::variant<StartPhaseTwo, GracePassed, TellAgain, BranchEnded, ApplicationReported,
                 ApplicationMissed, BranchWaits, HeuristicLogged>;

// ---- What must happen next --------------------------------------------------------------------

struct SendFinish {
  Gid gid;
  bool commit = true;
  std::string evidence;
  std::optional<AppHeld> app_held;
  bool missing = false;  // See ApplicationMissed.
};
// Some branches are left to applications: start finish_grace.
struct AwaitApplication {};
struct ProposeHeuristic {
  Gid gid;
  BranchEnd end = BranchEnd::kHazard;
  std::string detail;
};
// Every branch is done: END may be written, lazily, batched with others.
struct ProposeEnd {};
// Nothing is left to wait for: `applied`, or a branch ended heuristically.
struct Applied {
  bool applied = true;
};
// The report is on record: the agent may stop repeating it.
struct ForgetAtAgent {
  Gid gid;
};
using PhaseTwoAction = std::variant<SendFinish, AwaitApplication, ProposeHeuristic, ProposeEnd,
                                    Applied, ForgetAtAgent>;

// ---- The core ---------------------------------------------------------------------------------

class PhaseTwo {
 public:
  enum class BranchPhase { kPending, kDone, kHeuristicUnlogged, kHeuristic };
  struct Branch {
    DecidedBranch decided;
    std::optional<AppHeld> app_held;
    bool left_to_app = false;  // Its agent is not told for now.
    BranchPhase phase = BranchPhase::kPending;
    BranchEnd end = BranchEnd::kCommitted;
    std::string detail;
    bool absent = false;   // See BranchWaits.
    bool missing = false;  // See ApplicationMissed.

    // A called service finishes it, rather than the caller of Commit.
    bool IsOfJoin() const { return app_held && !app_held->join.empty(); }
  };

  // `app_held`: by branch number, as far as this node knows.
  explicit PhaseTwo(Decision decision, const std::map<uint32_t, AppHeld>& app_held = {},
                    bool commit = true);

  // As TwoPhase::Step. A repeated BranchEnded is answered with ForgetAtAgent once it is on record.
  std::vector<PhaseTwoAction> Step(const PhaseTwoEvent& event);

  const Decision& decision() const { return decision_; }
  bool commits() const { return commit_; }
  const std::vector<Branch>& branches() const { return branches_; }
  bool AllDone() const;       // Every branch ended as decided.
  bool HasHeuristic() const;  // At least one did not, or can't be accounted for.
  std::vector<Gid> Pending() const;
  bool AwaitsAgents() const;       // A branch is pending and not left to the application.
  bool AwaitsApplication() const;  // A branch is pending and left to the application.
  bool AwaitsCaller() const;       // The same for the caller of Commit, which must not wait then.
  bool IsLeftToApp(const Gid& gid) const;
  // Whether an agent must not take the branch's absence for the application's commit.
  bool IsMissing(const Gid& gid) const;
  const Branch* Find(const Gid& gid) const;  // Null: the decision does not list it.

 private:
  std::vector<PhaseTwoAction> On(const StartPhaseTwo& event);
  std::vector<PhaseTwoAction> On(const GracePassed& event);
  std::vector<PhaseTwoAction> On(const TellAgain& event);
  std::vector<PhaseTwoAction> On(const BranchEnded& event);
  std::vector<PhaseTwoAction> On(const ApplicationReported& event);
  std::vector<PhaseTwoAction> On(const ApplicationMissed& event);
  std::vector<PhaseTwoAction> On(const BranchWaits& event);
  std::vector<PhaseTwoAction> On(const HeuristicLogged& event);

  static bool EndedByApp(const Branch& branch);
  SendFinish Tell(const Branch& branch) const;
  std::vector<PhaseTwoAction> Acknowledge(const Branch& branch) const;
  Branch* Find(const Gid& gid);
  Gid GidOf(const Branch& branch) const { return {decision_.gtrid, branch.decided.bqual}; }
  // Adds Applied, and ProposeEnd if all is well, once nothing is pending. Only once.
  void FinishIfNothingPending(std::vector<PhaseTwoAction>& actions);

  const Decision decision_;
  const bool commit_;
  std::vector<Branch> branches_;
  bool finished_ = false;
};

}  // namespace assent::coordinator
