// Calls about named locks (assent.v1.LockService), as they reach the driver.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/named_locks.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct AcquireLockAnswer {
  uint64_t token = 0;  // 0: `holders` have it.
  Duration lease{};    // Of a client.
  NamedLocks::Holders holders{};
};
struct AcquireLockCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string name;
  LockOwner owner;
  bool shared = false;
  Duration wait{};
  std::string label{};
  Reply<AcquireLockAnswer> reply{};
  uint64_t caller = 0;  // See LockCallerGone. 0: the call cannot be cancelled.
  std::string token{};  // Of the transaction.
  access::Permit permit{};
  bool confirms_grant = false;
};

struct ReleaseLockAnswer {};
struct ReleaseLockCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string name;
  LockOwner owner;
  Reply<ReleaseLockAnswer> reply{};
};

struct RenewLeaseAnswer {
  Duration lease{};
};
struct RenewLeaseCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  uint64_t client = 0;
  Reply<RenewLeaseAnswer> reply{};
  bool proved = false;  // Leadership was confirmed after the call arrived.
  bool refuted = false;
};

struct CheckLockAnswer {};
struct CheckLockCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string name;
  uint64_t token = 0;
  Reply<CheckLockAnswer> reply{};
  bool proved = false;  // As in RenewLeaseCall, and the next.
  bool refuted = false;
};

struct LockWaiterView {
  LockOwner owner;
  bool shared = false;
  std::string label;
  Duration waited{};
};
struct LockView {
  std::string name;
  NamedLocks::Holders holders;
  std::vector<LockWaiterView> waiters;
};

struct WatchLockAnswer {
  LockView lock;
  uint64_t state = 0;
};
struct WatchLockCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string name;
  uint64_t seen = 0;
  Duration wait{};
  Reply<WatchLockAnswer> reply{};
  uint64_t caller = 0;  // As in AcquireLockCall.
};

// A unary call was cancelled, or a connection has closed. Posted after the caller's last call.
struct LockCallerGone {
  uint64_t caller = 0;  // From Driver::NextConnection.
};

struct ListLocksAnswer {
  std::vector<LockView> locks;
  bool more = false;
};
struct ListLocksCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  uint32_t limit = 100;
  std::string after;
  std::string prefix;
  Reply<ListLocksAnswer> reply{};
};

}  // namespace assent::coordinator
