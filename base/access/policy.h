// A parsed access policy (docs/reference/policy.md).
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/access/identity.h"
#include "base/access/rules.h"

namespace assent::access {

// Names, each of which may end with `*`.
struct Patterns {
  std::vector<std::string> all;
  bool Match(std::string_view name) const;
};

// One section of the file.
struct Principal {
  std::string name;
  Role role = Role::kMonitor;
  Patterns write{};
  Patterns read{};  // Includes `write`.
  Patterns locks{};
  Patterns resources{};
  Patterns agent_ids{};

  // "[service.shop]".
  std::string Section() const;
};

struct Policy {
  bool enforced = true;
  std::vector<Principal> principals;
  std::unordered_map<std::string, size_t> identities;  // Indexes of `principals`.
  std::set<std::string> revoked_names;  // Identities, including those of revoked sections.
  std::set<std::string> revoked_serials;

  // Null if no section lists the identity. Ignores revocation.
  const Principal* Find(const Identity& identity) const;
  bool Revokes(const Identity& identity) const;
  std::string Mode() const { return enforced ? "enforce" : "report"; }
};

}  // namespace assent::access
