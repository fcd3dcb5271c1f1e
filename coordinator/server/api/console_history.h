// The last two minutes of the leader's metrics, so that the console's charts start filled.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <thread>

#include "assent/v1/admin_service.pb.h"
#include "base/mutex.h"

namespace assent::coordinator {

// Thread-safe. Takes a sample every five seconds on its own thread.
class ConsoleHistory {
 public:
  struct Sample {
    uint64_t node = 0;  // The leader's id.
    v1::GetMetricsReply metrics;
    std::chrono::steady_clock::time_point at = std::chrono::steady_clock::now();
  };
  // Returns nullopt if no leader answers.
  using Source = std::function<std::optional<Sample>()>;

  explicit ConsoleHistory(Source source);
  ~ConsoleHistory();
  ConsoleHistory(const ConsoleHistory&) = delete;
  ConsoleHistory& operator=(const ConsoleHistory&) = delete;

  // Oldest first.
  std::deque<Sample> Samples() const EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);
  // False if the destructor has been called.
  bool AwaitNextSample() EXCLUDES(mutex_);

  const Source source_;
  mutable Mutex mutex_;
  CondVar stop_requested_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::deque<Sample> samples_ GUARDED_BY(mutex_);
  std::thread thread_;  // Last, because it uses the other members.
};

}  // namespace assent::coordinator
