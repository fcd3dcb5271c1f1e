// The SQL that installs the outbox and the inbox. It can be run again without harm.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace assent::outbox {

enum class Part : uint8_t { kOutbox, kInbox };

// Single statements, for a driver. `kind` is an adapters::Kind::name.
std::vector<std::string> SchemaStatements(std::string_view kind, Part part);

// The same as a script for psql, the mariadb and mysql programs, or a migration tool.
std::string SchemaScript(std::string_view kind, Part part);

// The privileges that an agent's user needs if another user has installed the part.
std::vector<std::string> AgentGrants(std::string_view kind, Part part, const std::string& user);

// The same for a role, whose name needs no quotes.
std::vector<std::string> AgentRoleGrants(std::string_view kind, Part part, const std::string& role);

}  // namespace assent::outbox
