#include "base/access/policy.h"

#include <algorithm>

#include "base/concat.h"

namespace assent::access {

bool Patterns::Match(std::string_view name) const {
  return std::ranges::any_of(all, [name](std::string_view pattern) {
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1))
                                  : name == pattern;
  });
}

std::string Principal::Section() const {
  const char* quote = name.find_first_of(".:/@ ") == std::string::npos ? "" : "\"";
  return Concat({"[", NameOf(role), ".", quote, name, quote, "]"});
}

const Principal* Policy::Find(const Identity& identity) const {
  if (identity.this_process) {
    static const auto* const kSelf = new Principal{.name = "self", .role = Role::kNode};
    return kSelf;
  }
  for (const std::string& name : identity.names) {
    if (const auto found = identities.find(name); found != identities.end())
      return &principals[found->second];
  }
  return nullptr;
}

bool Policy::Revokes(const Identity& identity) const {
  return revoked_serials.contains(identity.serial) ||
         std::ranges::any_of(identity.names, [this](const std::string& name) {
           return revoked_names.contains(name);
         });
}

}  // namespace assent::access
