// The rows that a relay has read, by lane. Only the first row of a lane can be sent, and a lane
// ends before its first sealed row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "outbox/core/message.h"

namespace assent::outbox {

class Lanes {
 public:
  // A message that has failed before is a retry.
  enum class Attempt : uint8_t { kFirst, kRetry };
  static Attempt AttemptOf(const Message& message) {
    return message.failures > 0 ? Attempt::kRetry : Attempt::kFirst;
  }

  struct Sealed {
    bool any = false;
    std::vector<Message> heads;  // Those that are the first of their lanes.
  };
  // It ignores the rows of lanes that it already has.
  Sealed Load(std::vector<Message> rows, MonotonicTime now);

  size_t ready(Attempt attempt) const { return ready_[static_cast<size_t>(attempt)].size(); }
  size_t in_flight(Attempt attempt) const { return in_flight_[static_cast<size_t>(attempt)]; }
  size_t in_flight() const { return in_flight_[0] + in_flight_[1]; }
  bool empty() const { return lanes_.empty(); }
  // Whether three quarters of the lanes of the last Load have ended.
  bool mostly_done() const { return 4 * latest_left_ <= latest_loaded_; }
  // The first message of each lane.
  std::vector<const Message*> Heads() const;

  // Takes the lane that has been ready longest, or else the newest. The result is valid until it is
  // passed to Advance or Close.
  const Message* Start(Attempt attempt, bool newest, MonotonicTime now);
  MonotonicTime StartOf(const Message& message) const;
  // Both end an attempt. Close also forgets the lane's other rows.
  void Advance(const Message& message);
  void Close(const Message& message);

  // Forgets the rows that were loaded by then, except those in flight. Returns the oldest remaining
  // load time of a row that could be forgotten.
  MonotonicTime Forget(MonotonicTime loaded_by);

 private:
  struct Lane {
    std::list<Message> rows;
    uint64_t load = 0;
    MonotonicTime loaded_at{};
    MonotonicTime started_at{};
    bool in_flight = false;
  };
  using Map = std::map<std::string, Lane>;

  static const std::string& NameOf(const Message& message);
  void MakeReady(Lane& lane);
  Map::iterator End(const Message& message);
  Map::iterator Erase(Map::iterator lane);

  Map lanes_;
  std::deque<Lane*> ready_[2];  // By Attempt, as is in_flight_.
  size_t in_flight_[2] = {};
  uint64_t loads_ = 0;
  size_t latest_loaded_ = 0;
  size_t latest_left_ = 0;
};

}  // namespace assent::outbox
