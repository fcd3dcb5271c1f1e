// Who holds which lock, as the group's log says (docs/internals/protocols.md, "Named locks"). A
// part of the decision table: the same on every replica. No clock: a lease ends when a record says
// so.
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
  uint64_t client = 0;     // The random number that a client has given itself. 0: a transaction.
  uint64_t number = 0;     // Of the client's acquisition.
  Gtrid transaction = {};  // Unless it is a client.

  auto operator<=>(const LockOwner&) const = default;
};

struct LockChange {
  enum class Kind : uint8_t {
    kGrant,
    kRelease,
    kLeaseEnded,  // Takes all locks of the client, whatever their number, or of the transaction.
  };

  Kind kind = Kind::kGrant;
  std::string name = {};  // Unless kLeaseEnded.
  LockOwner owner = {};
  bool shared = false;
  std::string label = {};  // Who holds it, for people.

  bool operator==(const LockChange&) const = default;
};

class NamedLocks {
 public:
  struct Holder {
    LockOwner owner;
    uint64_t token =
        0;  // Higher than that of every lock that was granted before, whatever its name.
    bool shared = false;
    std::string label;

    bool operator==(const Holder&) const = default;
  };
  using Holders = std::vector<Holder>;  // One, or several that share it, in the order of tokens.

  NamedLocks() = default;
  // For a snapshot.
  NamedLocks(std::map<std::string, Holders> all, uint64_t last_token);

  // A grant that comes too late or twice, or that another holder forbids, changes nothing.
  void Apply(const LockChange& change);

  const std::map<std::string, Holders>& all() const { return all_; }
  // Null: nobody holds it.
  const Holders* Find(const std::string& name) const;
  // Null: `owner` does not hold it.
  const Holder* FindHolder(const std::string& name, const LockOwner& owner) const;
  // Every client and every transaction that holds one.
  std::vector<LockOwner> Owners() const;
  // How many a client (of whatever number) or a transaction holds.
  size_t CountOf(const LockOwner& owner) const;
  uint64_t last_token() const { return last_token_; }

  // Names whose holders have changed since the last call. Whoever applies records takes them, so
  // that they don't gather.
  std::vector<std::string> TakeChanged() { return std::exchange(changed_, {}); }

  // For a group that goes on from a backup: nobody can tell what was granted since. Clients lose
  // their locks, and new tokens are higher than all that may have been given out.
  void GoOnFromBackup();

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
  std::set<std::pair<LockOwner, std::string>> by_owner_;  // What all_ says, the other way around.
  std::vector<std::string> changed_;
};

}  // namespace assent::coordinator
