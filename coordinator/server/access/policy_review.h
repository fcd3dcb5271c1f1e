// Decides whether a new policy is safe for the running cluster: it must not lock out its admin, nor
// a server that decided transactions need. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/access/policy.h"
#include "base/status.h"

namespace assent::coordinator {

struct ReviewedServer {
  access::Role role = access::Role::kNode;
  std::string id;
  access::IdentityPtr identity{};  // Null: it is not connected.
  std::set<std::string> resources{};
  bool enforces_policy = true;
  bool voter = false;
};

struct PolicyReview {
  const access::Policy* current = nullptr;  // Null: there is none.
  access::IdentityPtr caller;
  std::vector<ReviewedServer> servers{};
  bool force = false;
};

// FAILED_PRECONDITION: one line for each problem, with its remedy.
Status ReviewPolicy(const access::Policy& policy, const PolicyReview& review);

}  // namespace assent::coordinator
