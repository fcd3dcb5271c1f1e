// Destroys objects whose destructors wait for threads, without blocking the caller.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>
#include <vector>

namespace assent::agent {

// Not thread-safe. Its destructor waits for all objects.
class Disposer {
 public:
  // `then` runs on another thread, after the object's destructor.
  template <typename Object>
  void Dispose(
      std::unique_ptr<Object> object, std::function<void()> then = [] {}) {
    std::erase_if(running_, [](const std::future<void>& one) {
      return one.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
    running_.push_back(std::async(std::launch::async,
                                  [object = std::move(object), then = std::move(then)]() mutable {
                                    object.reset();
                                    then();
                                  }));
  }

 private:
  std::vector<std::future<void>> running_;
};

}  // namespace assent::agent
