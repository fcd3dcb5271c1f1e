// The current problem of one thread, which others read.
#pragma once

#include <string>
#include <utility>

#include "base/log/log.h"
#include "base/mutex.h"

namespace assent::outbox {

// Thread-safe. Logs when a problem begins and when it ends.
class Problem {
 public:
  Problem(std::string resource, std::string subject)
      : resource_(std::move(resource)), subject_(std::move(subject)) {}

  // Empty: there is none.
  void Set(const std::string& text) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (text_.empty() && !text.empty()) {
      LogWarning("outbox_problem", {{"resource", resource_}, {"of", subject_}, {"error", text}});
    } else if (!text_.empty() && text.empty()) {
      LogInfo("outbox_recovered", {{"resource", resource_}, {"of", subject_}});
    }
    text_ = text;
  }
  std::string Get() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return text_;
  }

 private:
  const std::string resource_;
  const std::string subject_;
  mutable Mutex mutex_;
  std::string text_ GUARDED_BY(mutex_);
};

}  // namespace assent::outbox
