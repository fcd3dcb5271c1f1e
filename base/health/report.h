// The result of the health model. docs/operations/health.md lists the findings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace assent::health {

// From best to worst.
enum class State : uint8_t { kOk, kWarning, kUnknown, kProblem };

std::string StateName(State state);
inline bool NeedsOperator(State state) { return state >= State::kUnknown; }

// The type of a finding's subject.
enum class Scope : uint8_t { kCluster, kNode, kResource };

struct Kind {
  std::string_view code;  // Alert rules and scripts depend on it.
  State state = State::kUnknown;
  Scope scope = Scope::kCluster;

  bool operator==(const Kind&) const = default;
};

inline constexpr Kind kNoLeader{"no_leader", State::kProblem};
inline constexpr Kind kHeuristicOutcome{"heuristic_outcome", State::kProblem};
inline constexpr Kind kEtcdAlarm{"etcd_alarm", State::kProblem};
inline constexpr Kind kNodeDown{"node_down", State::kProblem, Scope::kNode};
inline constexpr Kind kNodeProblem{"node_problem", State::kProblem, Scope::kNode};
inline constexpr Kind kNoAgent{"no_agent", State::kProblem, Scope::kResource};
inline constexpr Kind kResourceProblem{"resource_problem", State::kProblem, Scope::kResource};
inline constexpr Kind kBranchStuck{"branch_stuck", State::kProblem, Scope::kResource};

inline constexpr Kind kServerRefused{"server_refused", State::kProblem, Scope::kResource};
inline constexpr Kind kCommitsLost{"commits_lost", State::kProblem, Scope::kResource};
inline constexpr Kind kCommitsUnproven{"commits_unproven", State::kUnknown, Scope::kResource};
inline constexpr Kind kHistoryUnchecked{"history_unchecked", State::kUnknown, Scope::kResource};
inline constexpr Kind kStateUnknown{"state_unknown", State::kUnknown};
inline constexpr Kind kMembersUnknown{"members_unknown", State::kUnknown};
inline constexpr Kind kCatalogIncomplete{"catalog_incomplete", State::kUnknown};

inline constexpr Kind kOldVersion{"old_version", State::kWarning};
inline constexpr Kind kBackupOld{"backup_old", State::kWarning};
inline constexpr Kind kEtcdServerDown{"etcd_server_down", State::kWarning};
inline constexpr Kind kLogError{"log_error", State::kWarning, Scope::kNode};
inline constexpr Kind kLearnerDown{"learner_down", State::kWarning, Scope::kNode};
inline constexpr Kind kNodeUnchecked{"node_unchecked", State::kWarning, Scope::kNode};
inline constexpr Kind kNodeAdvice{"node_advice", State::kWarning, Scope::kNode};
inline constexpr Kind kAgentAbsent{"agent_absent", State::kWarning, Scope::kResource};
inline constexpr Kind kAgentDrained{"agent_drained", State::kWarning, Scope::kResource};
inline constexpr Kind kPaused{"paused", State::kWarning, Scope::kResource};
inline constexpr Kind kPausedLong{"paused_long", State::kWarning, Scope::kResource};
inline constexpr Kind kResourceFailing{"resource_failing", State::kWarning, Scope::kResource};
inline constexpr Kind kBranchSlow{"branch_slow", State::kWarning, Scope::kResource};
inline constexpr Kind kBranchUndecided{"branch_undecided", State::kWarning, Scope::kResource};

struct Finding {
  Kind kind;
  std::string subject;
  // Contains no age, because screen readers announce every change. May contain users' text.
  std::string message;
  std::string remedy;
  uint64_t age_ms = 0;             // 0: not applicable, or not recorded.
  std::vector<uint32_t> groups{};  // Where it was found, if several groups were assessed.
};

struct Report {
  std::vector<Finding> findings;  // Worst first.
  bool counts_known = false;      // The leader of every group has answered.

  State state() const { return findings.empty() ? State::kOk : findings.front().kind.state; }
};

std::string ToJson(const Report& report);

}  // namespace assent::health
