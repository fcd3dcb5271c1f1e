// A log that suppresses recent duplicates.
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/log/log.h"
#include "participant-agent/core/log_deduplicator.h"

namespace assent::agent {

class DedupLog {
 public:
  explicit DedupLog(const Clock& clock) : clock_(clock) {}

  // Logs the line unless it equals the last recent line about `subject`.
  void Write(LogLevel level, std::string_view event, const std::string& subject,
             std::initializer_list<LogField> fields) {
    if (!LogEnabled(level)) return;
    std::string text(event);
    for (const LogField& field : fields) text += '\0' + field.value;
    if (news_.Is(subject, text, clock_.Now())) Log(level, event, fields);
  }
  // The condition has ended. Returns whether it had been logged.
  bool Reset(const std::string& subject) { return news_.Over(subject); }

 private:
  const Clock& clock_;
  LogDeduplicator news_;
};

}  // namespace assent::agent
