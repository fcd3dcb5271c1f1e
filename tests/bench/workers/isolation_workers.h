// Transfers that show the cost of isolation (docs/reference/benchmarks.md).
#pragma once

#include "tests/bench/workers/worker.h"

namespace assent::bench {

Result<std::unique_ptr<Worker>> MakeLocallySerializable(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeSerializable(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeHotSerializable(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeHotForUpdate(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeBesideSnapshots(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeAppHeldBesideSnapshots(const House& house, int64_t account);

}  // namespace assent::bench
