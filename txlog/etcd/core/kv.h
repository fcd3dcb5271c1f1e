// The core's model of etcd's key-value store: the comparisons, writes and reads of one request.
//
// etcd executes a Txn atomically. One without Put and Delete is a linearizable read, which may miss
// earlier writes before etcd 3.4.42, 3.5.28 and 3.6.9 (etcd pull requests 21378 and 21417).
// ReadThroughLog is not affected.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace assent::txlog::etcd {

// etcd's logical clock: increases with every transaction that changes a key.
using Revision = int64_t;
// 0: none.
using LeaseId = int64_t;

struct KeyValue {
  std::string key;
  std::string value;
  Revision create_revision = 0;
  Revision mod_revision = 0;

  bool operator==(const KeyValue&) const = default;
};

// Both revisions of a missing key are 0.
struct Compare {
  enum class What { kCreateRevision, kModRevision };
  enum class Is { kEqual, kGreater };
  std::string key;
  What what = What::kCreateRevision;
  Is is = Is::kEqual;
  Revision revision = 0;
};

struct Put {
  std::string key;
  std::string value;
  LeaseId lease = 0;  // The key is deleted when the lease ends.
};
// Deletes the keys in [key, end), or only `key` if `end` is empty.
struct Delete {
  std::string key;
  std::string end;
};
// Reads keys, selected as in Delete, in ascending order. At most `limit`; 0 means no limit.
struct Range {
  std::string key;
  std::string end;
  int64_t limit = 0;
  Revision revision = 0;  // The revision to read at; 0: the current one.
  bool keys_only = false;
};
using Operation = std::variant<Put, Delete, Range>;

// Executes `then` if all `compares` hold, else `otherwise`. No key is touched twice.
struct Txn {
  std::vector<Compare> compares;
  std::vector<Operation> then;
  std::vector<Operation> otherwise;
};

// A read that passes through etcd's Raft log like a write, and fails when that write would. `write`
// is never executed; it only makes etcd treat the transaction as a write.
Txn ReadThroughLog(std::vector<Operation> reads, Operation write);

// etcd has executed the Txn.
struct Done {
  bool succeeded = false;                     // The compares held.
  Revision revision = 0;                      // The store's revision after the Txn.
  std::vector<std::vector<KeyValue>> ranges;  // One for each Range of the executed branch.
  uint64_t member = 0;                        // The id of the etcd member that answered.
  uint64_t cluster = 0;                       // That member's cluster id.
  uint64_t raft_term = 0;                     // That member's Raft term.
};
// etcd has not executed the Txn, and never will; but see kNoSpace.
struct NotDone {
  enum class Why {
    kBusy,  // etcd is busy, or the request was never sent: retry shortly.
    // The NOSPACE alarm is raised, or the quota is exhausted. Requests that cross the quota get
    // this error although etcd has executed them (quotaApplierV3; etcd issue 16659).
    kNoSpace,
    kCorrupt,     // The CORRUPT alarm is raised: writes fail until it is disarmed.
    kTooLarge,    // The request exceeds etcd's max-request-bytes.
    kNotAllowed,  // Permission is denied to this user, or to anonymous clients.
    kRefused,     // Any other error, such as a compacted revision.
  };
  Why why = Why::kBusy;
  std::string message;
};
// The Txn may have been executed, or may be executed later. Only a later read shows the result.
struct NoAnswer {
  std::string message;
};
using Outcome = std::variant<Done, NotDone, NoAnswer>;

// The names of etcd's alarms.
inline constexpr char kNoSpaceAlarm[] = "NOSPACE";
inline constexpr char kCorruptAlarm[] = "CORRUPT";

// A key was put, or deleted (then without value, and mod_revision is that of the deletion).
struct Change {
  bool deleted = false;
  KeyValue now;
};

}  // namespace assent::txlog::etcd
