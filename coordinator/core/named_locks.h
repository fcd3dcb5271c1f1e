// The holders of named locks according to the group's log (docs/internals/protocols.md, "Named
// locks"). Part of the decision table, so identical on every replica. It reads no clock: only a
// record ends a lease.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace assent::coordinator {

// One acquisition of a client, or a transaction.
struct LockOwner {
  uint64_t client = 0;     // A random id chosen by the client. 0: the owner is a transaction.
  uint64_t number = 0;     // Identifies the client's acquisition.
  Gtrid transaction = {};  // Set only if `client` is 0.

  auto operator<=>(const LockOwner&) const = default;
};

struct LockChange {
  enum class Kind : uint8_t {
    kGrant,
    kRelease,
    kLeaseEnded,  // Releases all locks of the client (of any acquisition) or of the transaction.
  };

  Kind kind = Kind::kGrant;
  std::string name = {};  // Unused with kLeaseEnded.
  LockOwner owner = {};
  bool shared = false;
  std::string label = {};  // Describes the holder to operators.

  bool operator==(const LockChange&) const = default;
};

class NamedLocks {
 public:
  struct Holder {
    LockOwner owner;
    uint64_t token = 0;  // Higher than every earlier token, for any lock name.
    bool shared = false;
    std::string label;

    bool operator==(const Holder&) const = default;
  };
  using Holders = std::vector<Holder>;  // One holder, or several shared ones in token order.

  NamedLocks() = default;
  // Restores the state of a snapshot.
  NamedLocks(std::map<std::string, Holders> all, uint64_t last_token);

  // A late, duplicate or conflicting grant changes nothing.
  void Apply(const LockChange& change);

  const std::map<std::string, Holders>& all() const { return all_; }
  // Null if the lock is free.
  const Holders* Find(const std::string& name) const;
  // Null: `owner` does not hold it.
  const Holder* FindHolder(const std::string& name, const LockOwner& owner) const;
  // Every client and every transaction that holds a lock.
  std::vector<LockOwner> Owners() const;
  // The number of locks that a client (over all its acquisitions) or a transaction holds.
  size_t CountOf(const LockOwner& owner) const;
  uint64_t last_token() const { return last_token_; }

  // The names whose holders have changed since the last call. The code that applies records must
  // call this, or the names accumulate.
  std::vector<std::string> TakeChanged() { return std::exchange(changed_, {}); }

  // For a group restored from a backup. Grants after the backup are unknown, so clients lose their
  // locks, and new tokens are higher than any that may have been issued.
  void ResetAfterRestore();

  static bool MayShare(const Holders& holders, bool shared) {
    return holders.empty() || (shared && holders.front().shared);
  }

  bool operator==(const NamedLocks& other) const {
    return all_ == other.all_ && last_token_ == other.last_token_;
  }

 private:
  void Grant(const LockChange& change);
  void Release(const std::string& name, const LockOwner& owner);
  void ReleaseAll(LockOwner owner);

  std::map<std::string, Holders> all_;
  uint64_t last_token_ = 0;
  std::set<std::pair<LockOwner, std::string>> by_owner_;  // The reverse index of all_.
  std::vector<std::string> changed_;
};

}  // namespace assent::coordinator
