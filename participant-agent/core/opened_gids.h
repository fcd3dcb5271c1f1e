// The branches registered by Begin that this agent has already opened, and must never open again.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "base/ids.h"

namespace assent::agent {

// A gid is never prepared twice (docs/internals/protocols.md 14.3). But a gid from Begin is opened
// without asking the coordinator, and a request may arrive twice: retried by its sender, or delayed
// indefinitely. While the branch exists, the agent detects the duplicate directly. Afterwards this
// class does, like the anti-replay window of IPsec (RFC 4303, section 3.4.3): it remembers the
// newest kRemembered gids of an epoch, and refuses any gid that is older than all of them.
//
// This state is lost with the process. The coordinator therefore names, with each gid, the agent
// incarnation that may open it, and every later incarnation refuses.
//
// Not thread-safe.
class OpenedGids {
 public:
  // Per epoch; at most 8 MiB.
  static constexpr size_t kRemembered = 1 << 17;

  enum class Verdict : uint8_t {
    kFresh,        // Not opened before; now recorded as opened.
    kOtherHolder,  // Meant for another incarnation, which may have opened it.
    kRepeated,     // Opened before.
    kTooOld,       // Possibly opened before: it is older than all remembered gids.
  };

  explicit OpenedGids(uint64_t incarnation, size_t remembered = kRemembered)
      : incarnation_(incarnation), remembered_(remembered) {}

  // `holder`: the agent incarnation that the coordinator named.
  Verdict Open(const Gid& gid, uint64_t holder);

  // Epochs before `epoch` are over. The caller must not open any more of their branches.
  void EpochBegan(uint64_t epoch) { epochs_.erase(epochs_.begin(), epochs_.lower_bound(epoch)); }

 private:
  // Identifies a gid within its epoch.
  struct Key {
    uint64_t seq = 0;
    uint32_t branch = 0;
    uint32_t attempt = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Epoch {
    std::set<Key> opened;
    Key forgotten;  // Keys up to this one are no longer remembered.
    bool forgot = false;
  };

  uint64_t incarnation_;
  size_t remembered_;
  std::map<uint64_t, Epoch> epochs_;
};

}  // namespace assent::agent
