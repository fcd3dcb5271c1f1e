// The column `destination` of the outbox divides a destination's rows into queues, each of which
// its index lists in order (docs/internals/outbox.md):
//
//   NAME       the main queue, to which publishers add
//   NAME/HASH  the parked rows of one lane, which precede its rows in the main queue
//   NAME!      the dead letters
#pragma once

#include <string>
#include <string_view>

namespace assent::outbox {

inline std::string DeadQueue(const std::string& destination) { return destination + "!"; }

// All parked queues of a destination sort between these two.
inline std::string BeforeParkedQueues(const std::string& destination) { return destination + "/"; }
inline std::string AfterParkedQueues(const std::string& destination) { return destination + "/~"; }

inline std::string DestinationOfQueue(const std::string& queue) {
  return queue.substr(0, queue.find_first_of("/!"));
}

// A dead letter's first header line has this name. Its value is the number of failures, a space,
// and the stored reason in hexadecimal.
inline constexpr std::string_view kDeadHeader = "assent-dead";

}  // namespace assent::outbox
