// The drivers of this process, one per coordinator group, and the routing of calls to them.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "coordinator/server/driver/driver.h"

namespace assent::coordinator {

// Thread-safe.
class Drivers final : public OtherGroups {
 public:
  // Transactions in the same group share messages and fsyncs.
  static constexpr int64_t kTogether = 1024;

  // `first` drives group 0 and must not be running yet. All drivers must outlive this object.
  explicit Drivers(Driver& first);

  // Starts routing calls to `driver`, and notifies it of the connected clients.
  void Add(uint32_t group, Driver& driver) EXCLUDES(mutex_);
  // Sets the layout logged by group 0. The first `added` groups are open on this node: all, unless
  // one failed to open.
  void SetLayout(const GroupLayout& layout, uint32_t added);
  // Routes keyless transactions to another group that this node leads: the least loaded, with ties
  // broken round-robin. Null if it leads no group that accepts transactions.
  Driver* NextTurn();

  // The number of groups open on this node.
  uint32_t count() const { return count_.load(std::memory_order_acquire); }
  // Groups below this number accept new transactions.
  uint32_t open() const { return open_.load(std::memory_order_acquire); }
  Driver& first() const { return *drivers_[0].load(std::memory_order_relaxed); }
  // Null: no such group, or it is not open here yet.
  Driver* Find(uint32_t group) const {
    return group < kGroupsMax ? drivers_[group].load(std::memory_order_acquire) : nullptr;
  }
  std::vector<Driver*> all() const;

  // Falls back to group 0, which explains the refusal, if the group is not open here.
  Driver& Of(const Gtrid& gtrid) const;
  // The group that owns the idempotency key or, without a key, the group whose turn it is. A turn
  // ends early when the group has kTogether transactions or stops accepting them.
  Driver& ForBegin(const std::string& client_key);
  // INVALID_ARGUMENT: no group has this number. UNAVAILABLE: it is not open here yet.
  Result<Driver*> Named(const std::string& text) const;

  // Forwards the gids of other groups to their drivers, and leaves those of `own` in `finished`.
  void PassOn(std::vector<Gid>& finished, const Driver& own,
              const access::Permit& permit = {}) const;
  // Splits a report that has no `reply` yet among the groups. Returns the driver that replies.
  Driver& Divide(ReportCall& call) const;

  void NoteConnected(uint64_t connection, uint64_t client) EXCLUDES(mutex_);
  void NoteDisconnected(uint64_t connection) EXCLUDES(mutex_);

  // The nodes that agents or clients seem unable to reach. Balancing gives them no leadership.
  void SetUnreached(std::set<uint64_t> nodes) EXCLUDES(mutex_);
  std::set<uint64_t> Unreached() EXCLUDES(mutex_);

  // OtherGroups.
  void Pass(const NoteHeard& heard) override;
  const LeftKeys* KeysLeftIn(uint32_t group) const override;

 private:
  // Null: this node begins no transactions in that group.
  Driver* Beginning(uint32_t group) const;

  std::array<std::atomic<Driver*>, kGroupsMax> drivers_{};
  std::atomic<uint32_t> count_ = 1;
  std::atomic<uint32_t> open_ = 1;
  Mutex mutex_;
  std::set<uint64_t> unreached_ GUARDED_BY(mutex_);
  std::map<uint64_t, uint64_t> clients_ GUARDED_BY(mutex_);  // By connection.
  std::atomic<uint32_t> turn_ = 0;                           // The group whose turn it is.
};

}  // namespace assent::coordinator
