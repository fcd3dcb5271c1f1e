#include "base/rpc/steady_waits.h"

#include <absl/synchronization/mutex.h>
#include <absl/synchronization/notification.h>
#include <absl/time/time.h>
#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>
#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "tests/support/timed_waits.h"
#include "tests/support/wait.h"

namespace assent::rpc {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

TEST(SteadyWaitsTest, NoWaitUsesTheWallClock) {
  WaitBySteadyClock();
  grpc::CompletionQueue queue;
  grpc::Alarm alarm;  // gRPC's timer thread has something to wait for.
  alarm.Set(&queue, std::chrono::system_clock::now() + std::chrono::hours(1), nullptr);
  absl::Notification over;
  std::thread waiter([&] { over.WaitForNotificationWithTimeout(absl::Hours(1)); });
  const auto until = steady_clock::now() + test_support::kHangTimeout;
  test_support::TimedWaits waits;
  while (waits.others < 2 && steady_clock::now() < until) {
    waits = test_support::TimedWaitsNow();
    EXPECT_EQ(waits.by_wall_clock, 0);
    std::this_thread::sleep_for(milliseconds(5));
  }
  EXPECT_GE(waits.others, 2) << "/proc/self/task/*/syscall can't be read?";
  over.Notify();
  waiter.join();
  alarm.Cancel();
  void* tag = nullptr;
  bool ok = true;
  queue.Next(&tag, &ok);
  EXPECT_FALSE(ok);
}

TEST(SteadyWaitsTest, WaitsEndAtTheTimeoutOrWhenNotified) {
  WaitBySteadyClock();
  absl::Notification never;
  for (milliseconds most : {milliseconds(-1'000), milliseconds(0), milliseconds(50)}) {
    const auto since = steady_clock::now();
    EXPECT_FALSE(never.WaitForNotificationWithTimeout(absl::FromChrono(most)));
    EXPECT_GE(steady_clock::now() - since, most - milliseconds(1));
  }
  for (int round = 0; round < 200; ++round) {
    absl::Notification told;
    std::thread teller([&] { told.Notify(); });
    EXPECT_TRUE(told.WaitForNotificationWithTimeout(absl::Minutes(2)));
    teller.join();
  }
}

}  // namespace
}  // namespace assent::rpc
