// The rows of one read, by lane. Only the first undelivered message of a lane can be sent, and a
// lane ends before its first sealed row.
#pragma once

#include <cstddef>
#include <vector>

#include "outbox/core/message.h"

namespace assent::outbox {

// Its pointers stay valid when it is moved.
class Page {
 public:
  Page() = default;
  // `rows` are in the order of their numbers.
  explicit Page(std::vector<Message> rows);

  // The next message of each lane that has one, oldest lane first.
  std::vector<const Message*> Heads() const;
  // The sealed rows that are the first of their lanes.
  const std::vector<const Message*>& held() const { return held_; }
  bool has_seals() const { return has_seals_; }

  // Both take a message of Heads.
  void Advance(const Message& delivered);
  void Close(const Message& failed);

 private:
  std::vector<const Message*>& LaneOf(const Message& message);

  std::vector<Message> rows_;
  std::vector<size_t> lane_of_;                     // For each row.
  std::vector<std::vector<const Message*>> lanes_;  // Each has its next message last.
  std::vector<const Message*> held_;
  bool has_seals_ = false;
};

}  // namespace assent::outbox
