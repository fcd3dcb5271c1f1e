#include "base/mutex.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "tests/support/timed_waits.h"
#include "tests/support/wait.h"

namespace assent {
namespace {

using std::chrono::steady_clock;

// A thread that waits until the deadline or its destruction.
class Sleeper {
 public:
  explicit Sleeper(steady_clock::time_point deadline)
      : thread_([this, deadline] {
          MutexLock lock(mutex_);
          while (!stopping_ && stopped_.WaitUntil(mutex_, deadline)) ++wakeups_;
        }) {}
  ~Sleeper() {
    MutexLock lock(mutex_);
    stopping_ = true;
    stopped_.NotifyOne();
  }

  int wakeups() {
    MutexLock lock(mutex_);
    return wakeups_;
  }

 private:
  Mutex mutex_;
  CondVar stopped_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  int wakeups_ GUARDED_BY(mutex_) = 0;
  std::jthread thread_;
};

test_support::TimedWaits AwaitTimedWait() {
  test_support::TimedWaits waits;
  EXPECT_TRUE(test_support::WaitUntil([&] {
    waits = test_support::TimedWaitsNow();
    return waits.by_wall_clock + waits.others > 0;
  }));
  return waits;
}

TEST(CondVar, WaitsOnTheMonotonicClock) {
  const Sleeper sleeper(steady_clock::now() + std::chrono::hours(1));
  EXPECT_EQ(AwaitTimedWait().by_wall_clock, 0);
}

TEST(CondVar, SleepsIfTheDeadlineIsTheLargestTime) {
  Sleeper sleeper(steady_clock::time_point::max());
  EXPECT_EQ(AwaitTimedWait().by_wall_clock, 0);
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  EXPECT_EQ(sleeper.wakeups(), 0);
}

TEST(CondVar, ReturnsFalseOnlyAfterTheDeadline) {
  Mutex mutex;
  CondVar never;
  MutexLock lock(mutex);
  EXPECT_FALSE(never.WaitUntil(mutex, steady_clock::time_point::min()));
  EXPECT_FALSE(never.WaitUntil(mutex, {}));
  const auto deadline = steady_clock::now() + std::chrono::milliseconds(20);
  while (never.WaitUntil(mutex, deadline)) {
  }
  EXPECT_GE(steady_clock::now(), deadline);
}

}  // namespace
}  // namespace assent
