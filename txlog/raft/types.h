// The types of the Raft core: entries, members and persistent state. They are values, and may be
// copied between threads.
//
// The core (raft.h) follows Ongaro's thesis (2014) and the Raft paper. docs/internals/raft.md
// describes, section by section, what it implements and where it differs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "txlog/decision_log.h"

namespace assent::txlog::raft {

// A member's id, from 1; 0 means no node. An id is never reused for another disk.
using NodeId = uint64_t;
inline constexpr NodeId kNobody = 0;

// Immutable bytes, shared by the log, the disk queue and each peer's connection.
using Payload = std::shared_ptr<const std::string>;

enum class EntryType : uint8_t {
  kNoop = 1,    // Begins a term; without payload.
  kRecord = 2,  // The owner's bytes.
  kConfig = 3,  // An encoded Config, effective as soon as it is in the log.
};

struct Entry {
  Index index = 0;
  Term term = 0;
  EntryType type = EntryType::kRecord;
  Payload payload;  // Null: no bytes.

  size_t bytes() const { return payload == nullptr ? 0 : payload->size(); }
  std::string_view view() const { return payload == nullptr ? std::string_view{} : *payload; }
};

struct Member {
  NodeId id = kNobody;
  bool voter = true;    // False: a learner, which receives entries but is in no quorum.
  std::string address;  // Opaque to the core. At most kAddressBytesMax.

  bool operator==(const Member&) const = default;
};

inline constexpr size_t kMembersMax = 32;
inline constexpr size_t kAddressBytesMax = 255;

// The membership of the group.
struct Config {
  std::vector<Member> members;  // In ascending order of id.

  const Member* Find(NodeId id) const;
  bool IsVoter(NodeId id) const;
  size_t voters() const;
  // The size of a majority. Without voters it can't be reached.
  size_t majority() const { return voters() / 2 + 1; }

  bool operator==(const Config&) const = default;
};

// The bytes of a kConfig entry and of a snapshot's membership.
std::string EncodeConfig(const Config& config);
// DATA_LOSS: `bytes` is not a valid encoding.
Result<Config> DecodeConfig(std::string_view bytes);

// Raft's currentTerm and votedFor. Must be durable before any message that depends on it is sent.
struct HardState {
  Term term = 0;
  NodeId vote = kNobody;

  bool operator==(const HardState&) const = default;
};

// Describes a snapshot. The state itself is opaque data of the owner.
struct SnapshotMeta {
  Index index = 0;  // 0: the empty log, with the group's initial members.
  Term term = 0;
  Config config;  // The membership at `index`.

  bool operator==(const SnapshotMeta&) const = default;
};

}  // namespace assent::txlog::raft
