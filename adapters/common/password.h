// The password of a resource, which may be renewed while sessions are opened with it.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"

namespace assent::adapters {

// Copies share the text, so a renewal applies to all of them. Thread-safe.
class Password {
 public:
  Password() = default;
  // Implicit, so that a string can be passed as a password.
  Password(std::string text) { Renew(std::move(text)); }
  Password(const char* text) : Password(std::string(text)) {}

  std::string Get() const {
    MutexLock lock(shared_->mutex);
    return shared_->text;
  }
  void Renew(std::string text) {
    MutexLock lock(shared_->mutex);
    shared_->text = std::move(text);
  }

 private:
  struct Shared {
    Mutex mutex;
    std::string text GUARDED_BY(mutex);
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace assent::adapters
