// The state machine of one branch at its agent (docs/internals/protocols.md 4.2). Pure: it takes
// events and returns actions, with no I/O and no clock.
//
// How a branch comes to its vote depends on who holds its session: agent_held.h and app_held.h. How
// its decision is carried out does not: ending.h.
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

  // A branch on a session of this agent, at work.
  Branch() = default;

  // A branch that somebody prepared before this agent was started (or another agent did).
  // `word`: what the journal says of it. `listed`: what a listing told of it, for when a decision
  // brings no evidence. It may show that somebody ended the branch, but is no sign of a vote.
  static Branch Adopted(const std::string& evidence, JournalWord word, std::string listed = "") {
    return Branch(AgentHeld(evidence, word, std::move(listed)));
  }

  // A branch on a session of the application, which has or will have prepared it.
  // `word` as of Adopted.
  static Branch HeldBy(HeldByApp app, JournalWord word = JournalWord::kNothing) {
    return Branch(AppHeld(app, word));
  }

  // A branch that is being finished turns out to be app-held. No effect on what is held already.
  void Hold(HeldByApp app);

  // Advances by one event. Repeated and late events are expected (messages are resent): they are
  // answered from memory or return no actions.
  std::vector<BranchAction> Step(const BranchEvent& event);

  Phase phase() const {
    return std::visit([](const auto& held) { return held.phase(); }, held_);
  }
  bool prepared() const { return phase() == Phase::kPrepared || phase() == Phase::kFinishing; }
  // Nothing runs in the database and nothing will, unless the database lists it again.
  bool over() const { return phase() == Phase::kFinished || phase() == Phase::kGone; }
  // The coordinator must have logged it before it may be forgotten: committed or heuristic.
  bool needs_forget() const {
    return ending().over() && ending().state() != BranchState::kRolledBack;
  }
  // Whether the group's forget ends it: once it is over, or when its application has committed it.
  bool may_forget() const { return over() || (app_finishes() && phase() == Phase::kPrepared); }
  bool app_held() const { return std::holds_alternative<AppHeld>(held_); }
  bool app_finishes() const { return app_held() && std::get<AppHeld>(held_).app_finishes(); }
  // App-held, and this agent claims nothing of it: neither voted yes nor told a decision. A listing
  // that shows it is judged as if the agent had never heard of it.
  bool unclaimed() const { return app_held() && !prepared() && phase() != Phase::kFinished; }
  // Statements run on its session of this agent.
  bool working() const { return !app_held() && std::get<AgentHeld>(held_).working(); }
  bool takes_work() const;
  // Who has prepared it in spite of its end is known by the session that was named before.
  bool remembers_session() const;
  // Why the work that runs was cancelled; nothing: it was not.
  std::optional<Refusal> interrupted() const {
    if (app_held()) return std::nullopt;
    return std::get<AgentHeld>(held_).interrupted();
  }
  bool heuristic() const { return ending().heuristic(); }
  // It is over, and nobody can tell how it ended.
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
