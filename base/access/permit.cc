#include "base/access/permit.h"

#include <utility>

#include "base/concat.h"
#include "base/log/log.h"
#include "base/utf8_prefix.h"
#include "base/visible.h"

namespace assent::access {
namespace {

// Keeps a report of all denials within one message of an agent link.
std::string Shortened(std::string_view text) {
  constexpr size_t kShownBytesMax = 256;
  return Utf8Prefix(Visible(text.substr(0, 2 * kShownBytesMax)), kShownBytesMax);
}

}  // namespace

Permit::Permit(std::shared_ptr<const ActivePolicy> active, IdentityPtr identity, Rule rule)
    : active_(std::move(active)), identity_(std::move(identity)), rule_(rule) {
  if (has_policy()) principal_ = active_->policy.Find(*identity_);
}

Status Permit::CheckRole() const {
  if (!has_policy()) return Ok();
  if (active_->policy.Revokes(*identity_))
    return Record("an identity that is not revoked", /*enforce=*/true);
  if (principal_ != nullptr && rule_.Allows(principal_->role)) return Ok();
  return Deny((identity_->names.empty() ? "a client certificate with " : "") + rule_.Requirement());
}

Status Permit::CheckGrant(Patterns Principal::*grant, std::string_view key,
                          std::string_view name) const {
  if (!has_policy() || (principal_ != nullptr && (principal_->*grant).Match(name))) return Ok();
  std::string missing = Concat({key, " = [\"", name.empty() ? "*" : Shortened(name), "\"]"});
  if (principal_ != nullptr) missing += " in " + Shortened(principal_->Section());
  return Deny(std::move(missing));
}

Status Permit::Deny(std::string missing) const {
  return has_policy() ? Record(std::move(missing), enforced()) : Ok();
}

Status Permit::Record(std::string missing, bool enforce) const {
  const Denial denial{.caller = Shortened(identity_->Label()),
                      .action = Shortened(rule_.action),
                      .missing = std::move(missing)};
  if (active_->denials.Add(denial)) {
    LogWarning("access_denied", {{"caller", denial.caller},
                                 {"action", denial.action},
                                 {"missing", denial.missing},
                                 {"enforced", enforce}});
  }
  if (!enforce) return Ok();
  return PermissionDenied(Concat({"access denied: ", denial.caller, " may not call ", denial.action,
                                  ": missing ", denial.missing}));
}

bool Permit::IsSame(const Identity& other) const {
  if (!has_policy() || &other == identity_.get()) return true;
  return principal_ == nullptr ? other.names == identity_->names
                               : active_->policy.Find(other) == principal_;
}

bool Permit::AlsoAllows(const Identity& other) const {
  if (!has_policy()) return true;
  const Principal* principal = active_->policy.Find(other);
  return !active_->policy.Revokes(other) &&
         (!enforced() || (principal != nullptr && rule_.Allows(principal->role)));
}

}  // namespace assent::access
