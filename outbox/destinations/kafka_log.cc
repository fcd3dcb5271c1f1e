#include "outbox/destinations/kafka_log.h"

#include "base/log/log.h"

namespace assent::outbox {

void KafkaLog::Write(int syslog_level, const char* facility, const char* text) {
  constexpr int kLinesPerMinuteMax = 5;
  constexpr int kSyslogWarning = 4;
  const LogLevel level = syslog_level <= kSyslogWarning ? LogLevel::kWarning : LogLevel::kDebug;
  if (!LogEnabled(level)) return;
  const auto now = std::chrono::steady_clock::now();
  MutexLock lock(mutex_);
  if (now >= window_end_) {
    window_end_ = now + std::chrono::minutes(1);
    written_ = 0;
  }
  if (written_ == kLinesPerMinuteMax) {
    ++suppressed_;
    return;
  }
  ++written_;
  Log(level, "outbox_kafka_log",
      {{"destination", destination_},
       {"facility", facility},
       {"text", text},
       {"suppressed", std::exchange(suppressed_, 0)}});
}

}  // namespace assent::outbox
