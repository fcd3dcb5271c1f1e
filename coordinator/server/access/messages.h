// The calls that read and replace the access policy.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct PolicyAnswer {
  std::string text{};
  std::string mode{};
  access::Report node{};
  std::map<std::string, std::optional<access::Report>> agents{};
};
struct PolicyCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  bool local = false;
  Reply<PolicyAnswer> reply{};
};

struct ApplyPolicyAnswer {
  uint64_t version = 0;
  bool changed = false;
};
struct ApplyPolicyCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string text;
  std::shared_ptr<const access::Policy> policy;  // Parsed from `text`.
  bool dry_run = false;
  bool force = false;
  Reply<ApplyPolicyAnswer> reply{};
  Operator by{};
};

}  // namespace assent::coordinator
