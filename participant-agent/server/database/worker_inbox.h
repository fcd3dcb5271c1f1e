// An inbox together with the thread that drains it.
#pragma once

#include <cstddef>
#include <functional>
#include <thread>
#include <utility>

#include "base/inbox.h"

namespace assent::agent {

// Must be its owner's last member: `run` starts immediately and is joined on destruction.
template <typename T>
class WorkerInbox : public Inbox<T> {
 public:
  // `run` must return once the inbox is closed.
  WorkerInbox(size_t bound, std::function<void()> run) : Inbox<T>(bound), thread_(std::move(run)) {}
  ~WorkerInbox() {
    this->Close();
    thread_.join();
  }

 private:
  std::thread thread_;
};

}  // namespace assent::agent
