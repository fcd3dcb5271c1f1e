// A group's keys in etcd, and the encoding of the small values. All keys share one prefix:
//
//   PREFIX/group/identity        cluster UUID and name; written at bootstrap, never changed
//   PREFIX/group/term            the highest term so far
//   PREFIX/group/leader          the current leader; attached to its lease
//   PREFIX/group/snapshot        the descriptor of the current snapshot
//   PREFIX/group/etcd            the etcd cluster's id and Raft position; see Lineage
//   PREFIX/group/log/SLOT        a batch of entries; slots are consecutive
//   PREFIX/snapshots/NAME/CHUNK  snapshot chunks; kept outside the watched range
//   PREFIX/processes/ID          a running process; attached to its lease, informational only
//
// Numbers in keys have 16 hexadecimal digits, so that keys sort numerically. Small values are text,
// so that operators can read them with etcdctl.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "txlog/decision_log.h"

namespace assent::txlog::etcd {

// The position of a batch in the log, from 1.
using Slot = uint64_t;

class Layout {
 public:
  // `prefix` neither begins nor ends with a slash.
  explicit Layout(std::string_view prefix);

  const std::string& identity() const { return identity_; }
  const std::string& term() const { return term_; }
  const std::string& leader() const { return leader_; }
  const std::string& snapshot() const { return snapshot_; }
  const std::string& lineage() const { return lineage_; }
  std::string Log(Slot slot) const;
  const std::string& log_end() const { return log_end_; }
  std::string Chunk(std::string_view name, uint64_t number) const;
  // Followers watch the keys in [group_begin, group_end).
  const std::string& group_begin() const { return group_begin_; }
  const std::string& group_end() const { return group_end_; }
  const std::string& snapshots_begin() const { return snapshots_begin_; }
  // The keys of core/presence.h.
  std::string Presence(uint64_t id) const;
  const std::string& presence_begin() const { return presence_begin_; }
  const std::string& presence_end() const { return presence_end_; }

  // nullopt if `key` is not a log key.
  std::optional<Slot> SlotOf(std::string_view key) const;

 private:
  std::string group_begin_, group_end_, snapshots_begin_, presence_begin_, presence_end_;
  std::string identity_, term_, leader_, snapshot_, lineage_, log_, log_end_;
};

// Identifies the group, so that a process of another group does not mistake it for its own.
struct Identity {
  std::string cluster_uuid;
  std::string cluster;

  bool operator==(const Identity&) const = default;
};

struct LeaderValue {
  Term term = 0;
  uint64_t owner = 0;   // Chosen randomly by each process at startup.
  std::string address;  // The leader's address for clients and agents.

  bool operator==(const LeaderValue&) const = default;
};

// Describes the current snapshot, which covers entries up to and including `index`.
struct SnapshotValue {
  std::string name;
  Index index = 0;
  Term term = 0;  // The term of entry `index`.
  Slot slot = 0;  // The batch of entry `index`. It is kept; earlier ones may be deleted.
  uint64_t chunks = 0;
  uint64_t bytes = 0;
  uint32_t crc = 0;  // CRC-32C of the state.

  bool operator==(const SnapshotValue&) const = default;
};

// An etcd cluster's id and Raft position at some time, from etcd's Status call. A cluster that was
// restored from an etcd snapshot has lost the later writes. Its keys and revisions do not reveal
// that, but its Raft term and index restart from the beginning.
struct Lineage {
  uint64_t cluster_id = 0;
  uint64_t raft_term = 0;
  uint64_t raft_index = 0;

  bool operator==(const Lineage&) const = default;
};
// Whether `now` can be a later state of `before`. Both must come from members that had just
// answered a linearizable read: such a member is never behind any member's earlier report.
bool Continues(const Lineage& before, const Lineage& now);

// A running process.
struct PresenceValue {
  uint64_t id = 0;
  std::string address;

  bool operator==(const PresenceValue&) const = default;
};

std::string Text(const Identity& value);
std::string Text(const LeaderValue& value);
std::string Text(const SnapshotValue& value);
std::string Text(const PresenceValue& value);
std::string Text(const Lineage& value);
std::string TermText(Term term);
// These return nullopt if `text` is not a valid encoding.
std::optional<Identity> ParseIdentity(std::string_view text);
std::optional<LeaderValue> ParseLeader(std::string_view text);
std::optional<SnapshotValue> ParseSnapshot(std::string_view text);
std::optional<PresenceValue> ParsePresence(std::string_view text);
std::optional<Lineage> ParseLineage(std::string_view text);
std::optional<Term> ParseTerm(std::string_view text);

// The unique name of the snapshot that the leader of `term` takes at `index`.
std::string SnapshotName(Term term, Index index);

}  // namespace assent::txlog::etcd
