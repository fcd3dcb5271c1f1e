// The log of librdkafka, which repeats itself for as long as an outage lasts.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/mutex.h"

namespace assent::outbox {

// Passes a few of the library's lines to the log each minute. Thread-safe.
class KafkaLog {
 public:
  explicit KafkaLog(std::string destination) : destination_(std::move(destination)) {}
  void Write(int syslog_level, const char* facility, const char* text);

 private:
  const std::string destination_;
  Mutex mutex_;
  std::chrono::steady_clock::time_point window_end_ GUARDED_BY(mutex_);
  int written_ GUARDED_BY(mutex_) = 0;
  int suppressed_ GUARDED_BY(mutex_) = 0;
};

}  // namespace assent::outbox
