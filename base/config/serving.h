// What a server's main thread does while others serve: it speaks with the service manager and waits
// for signals.
#pragma once

#include <functional>

namespace assent {

class OptionSet;

// Keeps SIGTERM, SIGINT and SIGHUP for ServeUntilTold. Call it before any thread is born, since
// each inherits what its maker blocks.
void BlockSignals();

// Tells the service manager that started this process, if it asks (systemd's Type=notify), that the
// server is ready. Returns once it is to end, with the signal that said so; calls `on_hangup` at
// each SIGHUP before, and `look`, if there is one, every two seconds.
int ServeUntilTold(const std::function<void()>& on_hangup,
                   const std::function<void()>& look = nullptr);

// For `on_hangup`: reads file, environment and flags again, into `fresh`, which describes the same
// options as `running`. A new log_level is in force from now on. Whatever else has changed is
// logged: it waits for a restart. False: there is a mistake; each is logged, and nothing changes.
bool RereadOptions(const OptionSet& running, OptionSet& fresh, int argc, char** argv);

}  // namespace assent
