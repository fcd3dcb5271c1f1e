// The commands of assentd for a stopped node (docs/operations/recovery.md). They need no
// configuration.
#pragma once

#include <optional>

namespace assent::coordinator {

inline constexpr char kOfflineCommandsHelp[] =
    "For a stopped node: `assentd inspect DATA_DIR` shows the contents of its data directory, and "
    "`assentd backup DATA_DIR FILE` backs it up without a quorum. Both accept --help.";

// The exit code, or nothing if the first argument is not one of these commands.
std::optional<int> RunOfflineCommand(int argc, char** argv);

}  // namespace assent::coordinator
