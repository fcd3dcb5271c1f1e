// The values that the relay exchanges with its database and its destinations
// (docs/internals/outbox.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace assent::outbox {

using Milliseconds = std::chrono::milliseconds;

// As in the column `operation`. A row is kOpen while its try is undecided; kTry is never stored.
enum class Operation : uint8_t { kMessage, kOpen, kTry, kConfirm, kCancel };

constexpr const char* OperationName(Operation operation) {
  constexpr const char* kNames[] = {"message", "open", "try", "confirm", "cancel"};
  return kNames[static_cast<size_t>(operation)];
}

// A failover can reuse a sequence number, so a row is identified by both fields.
struct RowId {
  int64_t seq = 0;
  std::string id;  // A UUID, which the destination receives.
  bool operator==(const RowId&) const = default;
};

struct Message {
  RowId row;
  std::optional<std::string> key{};
  Operation operation = Operation::kMessage;
  std::string action{};  // Of a try, a confirm or a cancel.
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string payload{};
  std::string sealed_by{};  // The gtrid of a transaction that may be unfinished elsewhere.
  int failures = 0;         // Consecutive failures of its lane.

  // Messages of one lane are delivered in order. One without a key has a lane of its own.
  const std::string& lane() const { return key ? *key : row.id; }
};

// Keeps the lane of a message out of the relay's reads for some time.
struct Block {
  RowId row;
  std::string lane;
  int failures = 0;
  Milliseconds pause{0};
  std::string reason;
};

// The result of one attempt to deliver a message.
struct Receipt {
  enum class Kind : uint8_t {
    kDelivered,    // The destination has acknowledged it durably.
    kRejected,     // The destination works, but has refused this message.
    kUnavailable,  // Any other failure. The message may have arrived.
  };
  Kind kind = Kind::kUnavailable;
  std::string detail{};         // Contains neither credentials nor the payload.
  Milliseconds retry_after{0};  // The pause that the destination has requested.
};

}  // namespace assent::outbox
