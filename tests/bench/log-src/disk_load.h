// Measures raw disk performance, the baseline for every log.
#pragma once

#include <string>

#include "base/status.h"
#include "tests/bench/log-src/load.h"

namespace assent::bench {

// Appends entries of kEntryBytes to a preallocated, zeroed file in `directory`, one write and one
// fdatasync at a time, from one thread. Ignores load.in_flight.
Result<Rates> LoadDisk(const std::string& directory, const Load& load);

}  // namespace assent::bench
