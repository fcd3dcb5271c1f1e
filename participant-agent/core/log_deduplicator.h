// Detects duplicate log lines: a line is logged when it is new or changed, and then hourly.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"

namespace assent::agent {

// Not thread-safe.
class LogDeduplicator {
 public:
  // Returns whether to log `text`, the current message about `subject`.
  bool Is(const std::string& subject, std::string_view text, MonotonicTime now) {
    // Subjects may be branches. If there are too many, some lines are logged again.
    if (said_.size() >= kSubjectsMax && !said_.contains(subject)) said_.clear();
    auto [it, first] = said_.try_emplace(subject);
    if (!first && it->second.text == text && now - it->second.at < kAgain) return false;
    it->second = {.text = std::string(text), .at = now};
    return true;
  }
  // Forgets the subject, so that its next message is logged. Returns false if none was logged.
  bool Over(const std::string& subject) { return said_.erase(subject) > 0; }

  static constexpr Duration kAgain = std::chrono::hours(1);
  static constexpr size_t kSubjectsMax = 10'000;

 private:
  struct Said {
    std::string text;
    MonotonicTime at;
  };
  std::unordered_map<std::string, Said> said_;
};

}  // namespace assent::agent
