// The actions that the shell must perform, in order. Requests are numbered and may be sent
// concurrently. Each must be answered exactly once, in bounded time.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "txlog/decision_log.h"
#include "txlog/etcd/core/kv.h"

namespace assent::txlog::etcd {

struct SendTxn {
  uint64_t request = 0;
  Txn txn;
  bool is_batch = false;  // It writes a batch of proposed records.
};
struct GrantLease {
  uint64_t request = 0;
  std::chrono::milliseconds ttl{0};
};
struct KeepLease {
  uint64_t request = 0;
  LeaseId lease = 0;
};
// Revokes the lease, which deletes the keys attached to it.
struct RevokeLease {
  uint64_t request = 0;
  LeaseId lease = 0;
};
// Replaces the previous watch, if any.
struct StartWatch {
  uint64_t watch = 0;
  std::string key;
  std::string end;
  Revision from = 0;  // The first revision to report.
};
struct StopWatch {};

// Replaces all applied state with this snapshot.
struct Restore {
  Index index = 0;
  Term term = 0;
  std::string state;
};
// Entries in log order, which follow the previously applied ones without a gap.
struct Apply {
  std::vector<Applied> entries;
};
struct ProposalFates {
  ProposalResult fate = ProposalResult::kRefused;
  std::vector<uint64_t> ids;
};
// This process has won `term` or, if `leads` is false, is not the leader.
struct LeadershipChanged {
  Term term = 0;
  bool leads = false;
};
// The current leader, which may be this process. `owner` is 0 if no leader is known.
struct LeaderKnown {
  Term term = 0;
  uint64_t owner = 0;
  std::string address;
};
struct ReadReady {
  std::vector<uint64_t> ids;
};
struct ReadsRefused {
  std::vector<uint64_t> ids;
};
struct SnapshotWanted {};
// `moved`: this process was the leader, and has stepped down.
struct Resigned {
  uint64_t id = 0;
  bool moved = false;
};
// A snapshot has become current, and replaces the entries up to `index`.
struct SnapshotTaken {
  Index index = 0;
};
// A health problem of this process, described for operators. Empty: the problem has cleared.
struct HealthProblem {
  std::string what;
  std::string alarm;  // The etcd alarm that causes it, if any.

  bool operator==(const HealthProblem&) const = default;
};
// The data in etcd is invalid or belongs to another group, so continuing would risk data loss.
// Terminate the process; `why` is for the operator.
struct Halt {
  std::string why;
  // If the group still exists but has lost data: the revision of its identity key. Otherwise 0.
  Revision damaged_group = 0;
};

using Action =
    std::variant<SendTxn, GrantLease, KeepLease, RevokeLease, StartWatch, StopWatch, Restore, Apply,
                 ProposalFates, LeadershipChanged, LeaderKnown, ReadReady, ReadsRefused,
                 SnapshotWanted, Resigned, SnapshotTaken, HealthProblem, Halt>;

}  // namespace assent::txlog::etcd
