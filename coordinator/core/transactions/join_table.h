// The joins of one transaction: units of work of called services, each of which commits entirely or
// not at all (docs/internals/protocols.md 5.5). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "coordinator/core/types.h"

namespace assent::coordinator {

// The fields of assent.v1.StartJoinRequest.
struct Join {
  std::string id;
  std::string key{};
  std::string fingerprint{};
  std::string label{};
  uint64_t open_ended_client = 0;
};

// Not thread-safe.
class JoinTable {
 public:
  static constexpr size_t kJoinsMax = 10'000;
  static constexpr size_t kResultBytesMax = size_t{1} << 20;  // Of all joins together.

  enum class Admission { kStarted, kAlreadyFinished, kKeyInUse, kKeyReused, kTooMany };
  struct Started {
    Admission admission = Admission::kStarted;
    std::optional<std::string> result{};  // With kAlreadyFinished, unless it was dropped.
  };
  // Idempotent for one id.
  Started Start(const Join& join);
  // Idempotent; the first result is kept. Returns false if no such join was started.
  bool Finish(const std::string& id, std::optional<std::string> result);

  bool IsUnfinished(const std::string& id) const {
    const auto known = joins_.find(id);
    return known != joins_.end() && !known->second.finished;
  }
  // Whether the transaction may leave the ACTIVE state to collect votes.
  bool AllFinished() const;
  // Whether every unfinished join is open-ended.
  bool OnlyOpenEnded() const { return unfinished_ == open_ended_; }
  // Commit's wait for the joins has timed out. Returns the abort reason, or nullopt if the commit
  // may proceed: open-ended joins of connected clients count as finished.
  std::optional<AbortReason> WaitExpired(const std::function<bool(uint64_t client)>& connected);

  // For messages: "join 'POST /stock' (key 'order-7')".
  std::string Describe(const std::string& id) const;
  // Describes an unfinished join; empty if there is none.
  std::string DescribeUnfinished() const;

 private:
  struct Entry {
    Join join;
    bool finished = false;
    std::optional<std::string> result{};
  };

  std::map<std::string, Entry> joins_;      // By id.
  std::map<std::string, std::string> ids_;  // By key.
  size_t unfinished_ = 0;
  size_t open_ended_ = 0;  // Among the unfinished joins.
  size_t result_bytes_ = 0;
};

}  // namespace assent::coordinator
