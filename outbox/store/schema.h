// The SQL that installs the outbox and the inbox. It can be run again without harm.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/common/installation.h"

namespace assent::outbox {

enum class Part : uint8_t { kOutbox, kInbox };

// Single statements, for a driver. `kind` is an adapters::Kind::name.
std::vector<std::string> SchemaStatements(std::string_view kind, Part part);

// The same as a script for psql, the mariadb and mysql programs, or a migration tool.
std::string SchemaScript(std::string_view kind, Part part);

// The privileges that an agent's user needs if another user has installed the part.
std::vector<std::string> AgentGrants(std::string_view kind, Part part, const std::string& user);

// SchemaScript, followed by the grants to the roles of an installation.
std::string ScriptWithRoles(std::string_view kind, Part part,
                            const adapters::InstallationRoles& roles);

}  // namespace assent::outbox
