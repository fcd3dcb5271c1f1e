// Opens a new connection to a resource at intervals. If it reaches another primary, the adapter
// retires all sessions of the previous one, even if that still accepts writes. It has a thread of
// its own, since a login can block for long, as behind a pooler that is full.
#pragma once

#include <thread>

#include "adapters/resource_manager.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace assent::agent {

class AddressWatcher {
 public:
  AddressWatcher(adapters::ResourceManager& manager, Duration interval);
  ~AddressWatcher();
  AddressWatcher(const AddressWatcher&) = delete;
  AddressWatcher& operator=(const AddressWatcher&) = delete;

  void Stop() EXCLUDES(mutex_);

 private:
  // False: stop.
  bool Wait(Duration pause) EXCLUDES(mutex_);

  Mutex mutex_;
  CondVar stopped_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace assent::agent
