#include "coordinator/server/access/policy_review.h"

#include <algorithm>

#include "base/access/revocations.h"
#include "base/concat.h"

namespace assent::coordinator {
namespace {

using access::Policy;
using access::Principal;

bool Covers(const Principal* principal, const ReviewedServer& server) {
  if (principal == nullptr || principal->role != server.role) return false;
  return server.role == access::Role::kNode ||
         (principal->agent_ids.Match(server.id) &&
          std::ranges::all_of(server.resources, [&](const std::string& name) {
            return principal->resources.Match(name);
          }));
}

// Whether a server of unknown identity that may connect today may also connect under `policy`.
bool KeepsAccess(const Policy& policy, const Policy* current, const ReviewedServer& server) {
  const Policy none{.enforced = false};
  const Policy& before = current == nullptr ? none : *current;
  if (!std::ranges::includes(before.revoked_serials, policy.revoked_serials)) return false;
  if (!before.enforced)
    return !policy.enforced && std::ranges::includes(before.revoked_names, policy.revoked_names);
  return std::ranges::all_of(before.identities, [&](const auto& one) {
    const access::Identity identity{.names = {one.first}};
    if (before.Revokes(identity) || !Covers(before.Find(identity), server)) return true;
    return !policy.Revokes(identity) && (!policy.enforced || Covers(policy.Find(identity), server));
  });
}

std::string SectionFor(const ReviewedServer& server) {
  const bool is_node = server.role == access::Role::kNode;
  const Principal principal{.name = is_node ? "node" + server.id : server.id, .role = server.role};
  std::string text = principal.Section();
  if (server.identity != nullptr) text += " identities = [\"" + server.identity->Label() + "\"]";
  std::string list;
  for (const std::string& name : server.resources)
    list += Concat({list.empty() ? "\"" : ", \"", name, "\""});
  return is_node ? text : text + " resources = [" + list + "]";
}

// Empty if there is none.
std::string ProblemOf(const Policy& policy, const PolicyReview& review,
                      const ReviewedServer& server) {
  if (server.identity == nullptr) {
    const bool covered = std::ranges::any_of(
        policy.principals, [&](const Principal& one) { return Covers(&one, server); });
    if (policy.enforced && !covered)
      return "would be denied; add " + SectionFor(server) + ", or remove it from the cluster first";
    if (review.force || KeepsAccess(policy, review.current, server)) return "";
    return "is not connected, so its certificate cannot be checked; start it, or use --force";
  }
  if (policy.Revokes(*server.identity)) {
    if (review.force || (review.current != nullptr && review.current->Revokes(*server.identity)))
      return "";
    return "would be revoked, and transactions that need it would wait; restart it with a new "
           "certificate first, or use --force";
  }
  if (!policy.enforced) return "";
  if (!server.enforces_policy) return "is too old to enforce a policy; upgrade it";
  if (server.identity->names.empty())
    return "has no certificate with a name; move the cluster to TLS first";
  return Covers(policy.Find(*server.identity), server)
             ? ""
             : "would be denied; it needs " + SectionFor(server);
}

void NoteRenamedServices(const Policy& policy, const Policy& current,
                         std::set<std::string>* problems) {
  for (const auto& [name, index] : current.identities) {
    const Principal& before = current.principals[index];
    const Principal* after = policy.Find({.names = {name}});
    if (before.role != access::Role::kService || after == nullptr || after->role != before.role ||
        after->name == before.name)
      continue;
    problems->insert(Concat({name, " moves from ", before.Section(), " to ", after->Section(),
                             ", so a retry with an earlier idempotency key would run twice; keep "
                             "the name, or use --force"}));
  }
}

// A service of `policy` that `other` lacks, or null.
const Principal* ServiceNotIn(const Policy& policy, const Policy& other) {
  std::set<std::string> sections;
  for (const Principal& one : other.principals) sections.insert(one.Section());
  for (const Principal& one : policy.principals) {
    if (one.role == access::Role::kService && !sections.contains(one.Section())) return &one;
  }
  return nullptr;
}

void NoteReplacedService(const Policy& policy, const Policy& current,
                         std::set<std::string>* problems) {
  const Principal* removed = ServiceNotIn(current, policy);
  const Principal* added = ServiceNotIn(policy, current);
  if (!current.enforced || removed == nullptr || added == nullptr) return;
  problems->insert(Concat({"if ", added->Section(), " replaces ", removed->Section(),
                           ", a retry with an earlier idempotency key would run twice; keep the "
                           "name and change its identities, or use --force"}));
}

// Whether the policy denies this name even without a revocation. A caller with a URI or a Unix user
// has several identities, and another of them may be listed.
bool DeniesAnyway(const Policy& policy, const std::string& name, bool has_aliases) {
  return policy.enforced && !has_aliases && name.find(':') == std::string::npos &&
         !policy.identities.contains(name);
}

void NoteDroppedRevocations(const Policy& policy, const Policy& current,
                            std::set<std::string>* problems) {
  const bool has_aliases = std::ranges::any_of(policy.identities, [](const auto& one) {
    return one.first.find("://") != std::string::npos;
  });
  for (const auto list : {&Policy::revoked_names, &Policy::revoked_serials}) {
    for (const std::string& entry : current.*list) {
      if ((policy.*list).contains(entry)) continue;
      if (list == &Policy::revoked_names && DeniesAnyway(policy, entry, has_aliases)) continue;
      problems->insert(entry +
                       " would no longer be revoked; if the file is outdated, start from "
                       "`assentctl policy show`, and otherwise use --force");
    }
  }
}

// An enforced policy already denies unlisted callers, so such a revocation is usually a typo.
void NoteUnmatchedRevocations(const Policy& policy, const Policy& current,
                              std::set<std::string>* problems) {
  if (!policy.enforced || !current.enforced) return;
  for (const std::string& name : access::UnmatchedRevocations(policy, current)) {
    problems->insert("the revoked name " + name +
                     " matches no section and no identity; correct it, or use --force");
  }
}

// No later policy could be committed to undo that.
bool RevokesQuorum(const Policy& policy, const std::vector<ReviewedServer>& servers) {
  size_t usable = 0, voters = 0, revoked = 0;
  for (const ReviewedServer& server : servers) {
    if (!server.voter) continue;
    ++voters;
    if (server.identity != nullptr) ++(policy.Revokes(*server.identity) ? revoked : usable);
  }
  return revoked > 0 && 2 * usable <= voters;
}

}  // namespace

Status ReviewPolicy(const Policy& policy, const PolicyReview& review) {
  constexpr size_t kProblemsShown = 5;
  const Principal* caller = policy.Find(*review.caller);
  const bool is_admin = caller != nullptr && caller->role == access::Role::kAdmin;
  if (policy.Revokes(*review.caller) || (policy.enforced && !is_admin)) {
    return FailedPrecondition(
        "the policy was refused, because it could lock out every admin: " + review.caller->Label() +
        " would not be an admin; apply it with the certificate of one of its [admin.NAME] "
        "sections");
  }
  std::set<std::string> problems;
  for (const ReviewedServer& server : review.servers) {
    const std::string problem = ProblemOf(policy, review, server);
    if (!problem.empty())
      problems.insert(Concat({access::NameOf(server.role), " ", server.id, " ", problem}));
  }
  if (RevokesQuorum(policy, review.servers))
    problems.insert(
        "the nodes that are not revoked would be no quorum; restart the others with new "
        "certificates first");
  if (review.current != nullptr && !review.force) {
    NoteRenamedServices(policy, *review.current, &problems);
    NoteReplacedService(policy, *review.current, &problems);
    NoteDroppedRevocations(policy, *review.current, &problems);
    NoteUnmatchedRevocations(policy, *review.current, &problems);
  }
  if (problems.empty()) return Ok();
  std::string text = "the policy was refused:";
  for (size_t i = 0; i < kProblemsShown && !problems.empty(); ++i)
    text += "\n  " + problems.extract(problems.begin()).value();
  if (!problems.empty()) text += "\n  and " + std::to_string(problems.size()) + " more";
  return FailedPrecondition(text);
}

}  // namespace assent::coordinator
