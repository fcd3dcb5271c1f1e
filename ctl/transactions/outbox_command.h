// `assentctl outbox`, and the part of `resource init` that installs an outbox or an inbox.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

// The parts of the schema that a command concerns.
struct SchemaParts {
  bool outbox = false;
  bool inbox = false;
  bool upgrade = false;  // Of an outbox that 0.4.0 has installed.
};

struct OutboxArguments {
  std::string kind;
  SchemaParts parts;
  std::string agent_user;
  std::string resource;
  std::string destination;
  std::string id;
  std::string gtrid;
  bool blocked = false;
  bool dead = false;
  std::string key;
  std::string error;
  bool payload = false;
  uint32_t limit = 50;
  std::string reason;
};

void DescribeOutbox(OptionSet& program, OutboxArguments& arguments);
// `outbox schema`, which needs no coordinator.
int PrintSchema(const OutboxArguments& arguments, const Io& io);
int RunOutbox(std::string_view command, const OutboxArguments& arguments, Connection& connection,
              const Io& io);
// Uses `resource`, `parts` and `reason`. With `print`, it changes nothing.
int InstallSchema(OutboxArguments arguments, bool print, Connection& connection, const Io& io);
// Returns when applications can publish.
Status Install(const std::string& resource, SchemaParts parts, const std::string& reason,
               Connection& connection);

}  // namespace assent::ctl
