// Named locks: services keep each other out by a name, whatever databases they work in.
//
//   auto lock = client.Lock("nightly-report", {.wait = std::chrono::seconds(5)});
//   if (!lock.ok()) return lock.status();  // Somebody else has it, or nobody could be asked.
//   ... work, while lock->held() ...       // ~NamedLock gives it back.
//
// For work inside of a transaction use Transaction::Lock: that lock lasts until the last database
// has its change. docs/guides/client.md says when to use which.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/status.h"

namespace assent::client {

namespace internal {
class HeldLock;
}  // namespace internal

struct LockOptions {
  // How long to wait for it, in the order of those who do; at most an hour. 0: not at all.
  std::chrono::milliseconds wait{0};
  // Together with others who share it; otherwise alone.
  bool shared = false;
  // Optional, at most 128 bytes: who has it, shown by assentctl.
  std::string label;
};

// A lock that this process has. Movable; thread-safe. The destructor gives it back, and tries for
// ClientOptions::destructor_timeout; failing that, it is free when the lease has ended.
class NamedLock {
 public:
  NamedLock(NamedLock&&) noexcept;
  NamedLock& operator=(NamedLock&&) noexcept;
  ~NamedLock();

  const std::string& name() const;

  // Higher than that of every lock that was granted before. Send it along with work for others, who
  // refuse what comes with a lower one than they have seen: only they can tell that this process
  // was frozen while somebody else got the lock.
  uint64_t token() const;

  // False: the coordinators have not answered for as long as the lease lasts, or said that it has
  // ended. Then somebody else may have the lock; it does not become true again.
  bool held() const;

  // Gives it back. UNAVAILABLE: nobody could be asked, and the lease ends it.
  Status Release();

 private:
  friend class Client;
  explicit NamedLock(std::unique_ptr<internal::HeldLock> impl);
  std::unique_ptr<internal::HeldLock> impl_;  // Null: moved from, or given back.
};

}  // namespace assent::client
