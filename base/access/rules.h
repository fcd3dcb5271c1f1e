// The roles, and the calls that each role may make.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace assent::access {

enum class Role : uint8_t { kNode, kAgent, kService, kMonitor, kOperator, kAdmin };
inline constexpr std::array<std::string_view, 6> kRoleNames = {"node",    "agent",    "service",
                                                               "monitor", "operator", "admin"};

constexpr std::string_view NameOf(Role role) { return kRoleNames[static_cast<size_t>(role)]; }

struct Rule {
  std::string_view action;
  unsigned roles = 0;  // One bit per role.

  bool Allows(Role role) const { return (roles >> static_cast<unsigned>(role) & 1U) != 0; }
  // "the role operator or admin".
  std::string Requirement() const;
};

// `action` is the name of an RPC method, or one of those in rules.cc. An action without a rule is
// allowed to no role; the result then refers to `action`.
Rule RuleOf(std::string_view action);

}  // namespace assent::access
