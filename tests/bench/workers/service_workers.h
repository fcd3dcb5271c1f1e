// Transfers whose writes follow each other, in one service or in a caller and a called service. A
// function call stands for the request between the two.
#pragma once

#include "tests/bench/workers/ledger_session.h"
#include "tests/bench/workers/worker.h"

namespace assent::bench {

// With libassent. `called`: the database of the called service, if there is one.
Result<std::unique_ptr<Worker>> MakeServices(const House& house, int64_t account,
                                             std::optional<Side> called);

// The bare equivalent: the same SQL, a message of one byte for each call that the service makes
// before it replies, and the bare log for the decision. AwaitJoin and the reports are omitted.
Result<std::unique_ptr<Worker>> MakeRawServices(const House& house, int64_t account,
                                                std::optional<Side> called);

}  // namespace assent::bench
