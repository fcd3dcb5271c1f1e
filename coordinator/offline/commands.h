// The commands of assentd for a stopped node (docs/operations/recovery.md). They need no
// configuration.
#pragma once

#include <optional>

namespace assent::coordinator {

inline constexpr char kOfflineCommandsHelp[] =
    "For a stopped node: `assentd inspect DATA_DIR` shows what its directory holds, and `assentd "
    "backup DATA_DIR FILE` makes a backup of it without a quorum. Each has its own help.";

// The exit code, or nothing if the first argument is not one of these commands.
std::optional<int> RunOfflineCommand(int argc, char** argv);

}  // namespace assent::coordinator
