// Compares the revocations of two policies.
#pragma once

#include <set>
#include <string>

#include "base/access/policy.h"

namespace assent::access {

// The names that `policy` newly revokes, and that neither policy has as a section or an identity.
inline std::set<std::string> UnmatchedRevocations(const Policy& policy, const Policy& current) {
  std::set<std::string> names = policy.revoked_names;
  for (const std::string& name : current.revoked_names) names.erase(name);
  for (const Policy* one : {&policy, &current}) {
    for (const Principal& principal : one->principals) names.erase(principal.name);
    for (const auto& [identity, index] : one->identities) names.erase(identity);
  }
  return names;
}

}  // namespace assent::access
