// Detects, from a statement's text, session state that no RESET or DISCARD removes. Pure.
//
// Once a session has set a custom setting such as app.tenant, even with SET LOCAL, the setting is
// an empty string there, while on a new connection it does not exist. The server lists none of
// them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

struct Traces {
  std::set<std::string> settings;  // The custom settings that it may define, in lower case.
  bool only_sets = false;          // It defines all of them, and reads none.
  // It leaves other state: a random seed, a library, a dblink connection, a setting whose name is
  // computed.
  bool other = false;
};
Traces TracesOf(const std::string& sql, const std::vector<Value>& parameters);

// Whether the statements define all of `settings` before anything can read one.
bool BeginBySetting(const std::vector<Statement>& statements, std::set<std::string> settings);

}  // namespace assent::adapters::postgres
