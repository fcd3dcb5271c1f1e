// The data directory of a new database server. The servers' own tools take a second to make one, so
// the build directory keeps the first of each kind, and later ones are copies.
#pragma once

#include <functional>
#include <string>

#include "base/status.h"

namespace assent::test_support {

enum class BlankData { kMade, kCopied };

// Fills the empty `directory` for the server `program`: by `make`, unless there is something to
// copy for that very program. Several processes may call this at once.
Result<BlankData> FillWithBlankData(const std::string& directory, const std::string& program,
                                    const std::function<Status()>& make);

}  // namespace assent::test_support
