// The core's input events. The shell delivers them in the order in which they occurred.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "txlog/decision_log.h"
#include "txlog/etcd/core/kv.h"

namespace assent::txlog::etcd {

// The shell assigns the ids. They are opaque, and each is answered exactly once.
struct Proposal {
  uint64_t id = 0;
  std::string record;  // 1 to kRecordBytesMax bytes.
};
// Proposals that are valid only in `term`. Answered by ProposalFates.
struct Propose {
  Term term = 0;
  std::vector<Proposal> proposals;
};
// Answered by ReadReady or ReadsRefused.
struct ReadBarrier {
  uint64_t id = 0;
};
// As DecisionLog::SaveSnapshot; ignored unless this process is the leader.
struct SaveSnapshot {
  Index index = 0;
  std::string state;
};
// Gives up leadership; the first process to campaign succeeds this one. Answered by Resigned.
struct Resign {
  uint64_t id = 0;
};
// No more proposals are expected right now, so the pending ones may be sent as a batch. Deliver it
// after each other event, or after every few. A completed batch makes the owner propose more
// records, which should join those already pending: two alternating half batches would halve the
// throughput.
struct Flush {};
// As Flush, and time has passed. An interval of a small fraction of Options::retry_min suffices.
struct Tick {};

// Answers SendTxn, once.
struct TxnAnswered {
  uint64_t request = 0;
  Outcome outcome;
};
// Answers GrantLease, KeepLease and RevokeLease, once.
struct LeaseAnswered {
  enum class What {
    kHeld,      // Valid for at least `ttl` from the time of the request.
    kGone,      // The lease and the keys attached to it no longer exist.
    kNotGiven,  // No answer, or an error.
  };
  uint64_t request = 0;
  What what = What::kNotGiven;
  LeaseId lease = 0;
  std::chrono::milliseconds ttl{0};
  Revision revision = 0;  // If revoked: the store's revision after the revocation.
  std::string message;    // For kNotGiven.
  std::string alarm;      // The etcd alarm that caused the failure, if any.
};
// Changes from the given watch, in etcd's order. The changes of one revision are never split.
struct Watched {
  uint64_t watch = 0;
  std::vector<Change> changes;
};
// The watch delivers no more changes: it was cancelled, disconnected, or fell too far behind.
struct WatchEnded {
  uint64_t watch = 0;
  std::string message;
};

using Event = std::variant<Propose, ReadBarrier, SaveSnapshot, Resign, Flush, Tick, TxnAnswered,
                           LeaseAnswered, Watched, WatchEnded>;

}  // namespace assent::txlog::etcd
