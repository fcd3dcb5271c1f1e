// gRPC 1.51 waits for its timers through Abseil, which uses the wall clock before release 20230802.
// If that clock is set back, deadlines and reconnection attempts stall until it has caught up.
#pragma once

namespace assent::rpc {

// Links in a replacement for Abseil's wait function that uses the monotonic clock. It overrides an
// internal symbol for the whole process, so only Assent's own programs may call it, not libassent.
void WaitBySteadyClock();

}  // namespace assent::rpc
