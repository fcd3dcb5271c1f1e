// The state machine of one branch at its agent (docs/internals/protocols.md 4.2). Pure: it takes
// events and returns actions, with no I/O and no clock.
//
// The steps up to the vote depend on the session's holder: agent_held.h and app_held.h. Executing
// the decision is the same for both: ending.h.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "participant-agent/core/agent_held.h"
#include "participant-agent/core/app_held.h"
#include "participant-agent/core/branch_events.h"

namespace assent::agent {

// Not thread-safe: the driver thread owns each instance.
class Branch {
 public:
  using Phase = BranchPhase;

  // An open branch on a session of this agent.
  Branch() = default;

  // A branch that was prepared before this agent started, or by another agent. `word`: its state in
  // the journal. `listed`: the evidence from a listing, used if the decision carries none. That
  // evidence may show that another party finished the branch, but does not imply a vote.
  static Branch Adopted(const std::string& evidence, JournalState word, std::string listed = "") {
    return Branch(AgentHeld(evidence, word, std::move(listed)));
  }

  // A branch on a session of the application, which has prepared it or will. `word`: as in Adopted.
  static Branch HeldBy(HeldByApp app, JournalState word = JournalState::kNothing) {
    return Branch(AppHeld(app, word));
  }

  // A branch that is being finished turns out to be app-held. No effect if it is already app-held
  // or has a session of this agent.
  void Hold(HeldByApp app);

  // Advances by one event. Duplicate and late events are expected (messages are resent): they are
  // answered from memory or return no actions.
  std::vector<BranchAction> Step(const BranchEvent& event);

  Phase phase() const {
    return std::visit([](const auto& held) { return held.phase(); }, held_);
  }
  bool prepared() const { return phase() == Phase::kPrepared || phase() == Phase::kFinishing; }
  // No statement runs for the branch, and none will unless the database lists it again.
  bool over() const { return phase() == Phase::kFinished || phase() == Phase::kGone; }
  // It committed or ended heuristically, so it may be forgotten only after the coordinator has
  // logged that.
  bool needs_forget() const {
    return ending().over() && ending().state() != BranchState::kRolledBack;
  }
  // Whether the group's forget removes it: once it is over, or its application has committed it.
  bool may_forget() const { return over() || (app_finishes() && phase() == Phase::kPrepared); }
  bool app_held() const { return std::holds_alternative<AppHeld>(held_); }
  bool app_finishes() const { return app_held() && std::get<AppHeld>(held_).app_finishes(); }
  // App-held, and this agent has neither voted YES nor received a decision. A listing that shows
  // the branch is evaluated as if the agent did not know it.
  bool unclaimed() const { return app_held() && !prepared() && phase() != Phase::kFinished; }
  // Whether statements are running on the agent's session for it.
  bool working() const { return !app_held() && std::get<AgentHeld>(held_).working(); }
  bool takes_work() const;
  // Whether to keep the session that was named earlier, in case it prepares the branch after the
  // branch has ended.
  bool remembers_session() const;
  // Why the running statement was cancelled; nullopt if it was not.
  std::optional<Refusal> interrupted() const {
    if (app_held()) return std::nullopt;
    return std::get<AgentHeld>(held_).interrupted();
  }
  bool heuristic() const { return ending().heuristic(); }
  // It is over, and its outcome is unknown.
  bool hazard() const { return ending().over() && ending().state() == BranchState::kHazard; }
  bool rolled_back_here() const { return ending().rolled_back_here(); }
  bool committing() const {
    return ending().under_way() && ending().decision() == Decision::kCommit;
  }
  const std::string& rollback_error() const { return ending().rollback_error(); }
  // Why it is gone, or will be.
  const Refusal& refusal() const {
    return std::visit([](const auto& held) -> const Refusal& { return held.refusal(); }, held_);
  }
  const std::string& evidence() const { return ending().evidence(); }

 private:
  template <typename Held>
  explicit Branch(Held held) : held_(std::move(held)) {}

  const Ending& ending() const {
    return std::visit([](const auto& held) -> const Ending& { return held.ending(); }, held_);
  }

  std::variant<AgentHeld, AppHeld> held_;
};

}  // namespace assent::agent
