// The data directory of a new database server. The servers' own tools take a second to make one, so
// the build directory keeps an archive of the first of each kind, and later ones are copies.
#pragma once

#include <functional>
#include <string>

#include "base/status.h"
#include "tests/support/process/process.h"

namespace assent::test_support {

enum class BlankData { kMade, kCopied };

// Fills the empty `directory` for the program `server`: by `make(options)`, unless that has been
// done before with the same options, which name no paths. Several processes may call this at once.
Result<BlankData> FillWithBlankData(const std::string& directory, const std::string& server,
                                    const Argv& options, const std::function<Status(Argv)>& make);

}  // namespace assent::test_support
