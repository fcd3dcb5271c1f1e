// The main thread of a running server: notifies the service manager and waits for signals.
#pragma once

#include <functional>
#include <set>
#include <string>

namespace assent {

class OptionSet;

// Blocks SIGTERM, SIGINT and SIGHUP for ServeUntilTold. Call it before starting any thread, since
// threads inherit the signal mask.
void BlockSignals();

// Reports readiness to systemd (Type=notify), then waits for SIGTERM or SIGINT and returns it.
// Meanwhile calls `on_hangup` at each SIGHUP, and `look`, if set, every two seconds.
int ServeUntilTold(const std::function<void()>& on_hangup,
                   const std::function<void()>& look = nullptr);

// For `on_hangup`: parses all sources again into `fresh`, which defines the same options as
// `running`. Applies log_level, and logs other changes as needing a restart. If the configuration
// is invalid, logs the problems, changes nothing and returns false. The caller handles the changes
// in `own_tables`.
bool RereadOptions(const OptionSet& running, OptionSet& fresh, int argc, char** argv,
                   const std::set<std::string>& own_tables = {});

}  // namespace assent
