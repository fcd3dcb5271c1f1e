// The rights of one caller for one call, under the policy that was in force when the call arrived.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/access/denials.h"
#include "base/access/policy.h"
#include "base/access/tokens.h"
#include "base/status.h"

namespace assent::access {

struct ActivePolicy {
  uint64_t incarnation;  // Of the cluster. Versions of different incarnations are not comparable.
  PolicyRecord record;
  Policy policy;
  Tokens tokens;
  mutable Denials denials;
};

// Each check returns PERMISSION_DENIED and records the denial. In report mode it only records it.
// Without a policy, as when default-constructed, every check passes.
class Permit {
 public:
  Permit() = default;
  Permit(std::shared_ptr<const ActivePolicy> active, IdentityPtr identity, Rule rule);

  bool has_policy() const { return active_ != nullptr; }
  bool enforced() const { return has_policy() && active_->policy.enforced; }
  const IdentityPtr& identity() const { return identity_; }
  const Principal* principal() const { return principal_; }  // Null if the caller has no section.
  std::string_view action() const { return rule_.action; }
  bool IsService() const { return principal_ != nullptr && principal_->role == Role::kService; }

  // The first check of each call. It denies a revoked caller in report mode too.
  Status CheckRole() const;
  Status CheckWrite(std::string_view resource) const {
    return CheckGrant(&Principal::write, "write", resource);
  }
  Status CheckRead(std::string_view resource) const {
    return CheckGrant(&Principal::read, "read", resource);
  }
  Status CheckLock(std::string_view name) const {
    return CheckGrant(&Principal::locks, "locks", name);
  }
  Status CheckServes(std::string_view resource) const {
    return CheckGrant(&Principal::resources, "resources", resource);
  }
  Status CheckAgentId(std::string_view id) const {
    return CheckGrant(&Principal::agent_ids, "agent_ids", id);
  }
  // For a requirement that the caller has found unmet.
  Status Deny(std::string missing) const;

  // These record nothing.
  bool HasToken(const Gtrid& gtrid, std::string_view token) const {
    return has_policy() && active_->tokens.Verify(gtrid, token);
  }
  bool MayWrite(std::string_view resource) const {
    return !enforced() || (principal_ != nullptr && principal_->write.Match(resource));
  }
  // Whether `other` belongs to the caller's section.
  bool IsSame(const Identity& other) const;
  // Whether `other` could make the same call.
  bool AlsoAllows(const Identity& other) const;

 private:
  Status CheckGrant(Patterns Principal::*grant, std::string_view key, std::string_view name) const;
  Status Record(std::string missing, bool enforce) const;

  std::shared_ptr<const ActivePolicy> active_;
  IdentityPtr identity_;
  const Principal* principal_ = nullptr;
  Rule rule_;
};

}  // namespace assent::access
