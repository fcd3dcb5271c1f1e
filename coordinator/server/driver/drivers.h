// The drivers of this process, one for each group of coordinators that the node is a member of, and
// which of them a call is for.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "coordinator/server/driver/driver.h"

namespace assent::coordinator {

// Thread-safe.
class Drivers final : public OtherGroups {
 public:
  // Transactions of one group share messages and forced writes.
  static constexpr int64_t kTogether = 1024;

  // `first` is that of group 0, and does not run yet. All must outlive this object.
  explicit Drivers(Driver& first);

  // From now on calls are given to it. It hears of the clients that are there already.
  void Add(uint32_t group, Driver& driver) EXCLUDES(mutex_);
  // As the log of group 0 says. The first `added` of its groups are here: all, unless one could not
  // be opened.
  void SetLayout(const GroupLayout& layout, uint32_t added);
  // From now on transactions without a key go to another of the groups that this node leads: the
  // one with the fewest, among equals the next. Null: it leads none that begins any.
  Driver* NextTurn();

  // So many groups of the cluster are open here.
  uint32_t count() const { return count_.load(std::memory_order_acquire); }
  // The first so many of them begin transactions.
  uint32_t open() const { return open_.load(std::memory_order_acquire); }
  Driver& first() const { return *drivers_[0].load(std::memory_order_relaxed); }
  // Null: no such group, or it is not open here yet.
  Driver* Find(uint32_t group) const {
    return group < kGroupsMax ? drivers_[group].load(std::memory_order_acquire) : nullptr;
  }
  std::vector<Driver*> all() const;

  // Of a group that is not here the first one says why.
  Driver& Of(const Gtrid& gtrid) const;
  // Where a transaction is to begin: where its key belongs, or in the group whose turn it is. A
  // turn ends early when its group has kTogether transactions, or begins none any more.
  Driver& ForBegin(const std::string& client_key);
  // INVALID_ARGUMENT: no group has this number. UNAVAILABLE: it is not open here yet.
  Result<Driver*> Named(const std::string& text) const;

  // What is reported to `own`, but for gids of other groups: those are told their part.
  void PassOn(std::vector<Gid>& finished, const Driver& own) const;
  // The driver that is to answer the report, which has no `reply` yet; others are told their part.
  Driver& Divide(ReportCall& call) const;

  void Came(uint64_t connection, uint64_t client) EXCLUDES(mutex_);
  void Went(uint64_t connection) EXCLUDES(mutex_);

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
  std::map<uint64_t, uint64_t> clients_ GUARDED_BY(mutex_);  // By connection.
  std::atomic<uint32_t> turn_ = 0;                           // The group whose turn it is.
};

}  // namespace assent::coordinator
