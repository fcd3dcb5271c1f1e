// Only a superuser, or the role that was current at PREPARE, may finish a prepared branch. An agent
// finishes an application's branch under that role (SET ROLE), of which its user must be a member.
#pragma once

#include <string>

namespace assent::adapters::postgres {

// SQL expressions: whether this session may SET ROLE to the role that the expression `role` names,
// and the GRANT that would allow it.
std::string MayBecome(const std::string& role);
std::string GrantNeeded(const std::string& role);

}  // namespace assent::adapters::postgres
