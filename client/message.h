// A message that is sent if its transaction commits (docs/guides/messages.md).
//
//   orders.Publish({.destination = "order_events", .payload = Json{R"({"order": 1})"}, .key =
//   "ada"});
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/session_guard.h"
#include "client/value.h"

namespace assent::client {

struct Json {
  std::string text;
};
// Deletes its key from a compacted Kafka topic.
struct Tombstone {};

// The database validates it.
struct Message {
  std::string destination;
  std::variant<std::monostate, std::string, Bytes, Json, Tombstone> payload{};  // Required.
  std::optional<std::string> key{};  // Messages with one key stay in order.
  // By default that of the payload's type, unless the headers have one.
  std::optional<std::string> content_type{};
  std::map<std::string, std::string> headers{};
  std::optional<std::string> route{};  // A topic or a routing key that the destination allows.

  bool HasHeader(const char* name) const;  // Without regard to case.
};

// The call of assent_publish_message. The sessions and Branch run it in their Publish.
class Publication {
 public:
  Publication(const Message& message, Dialect dialect);

  const std::string& id() const { return id_; }  // A new UUID.
  Statement WithParameters() const;
  // For any driver. It has all values in hexadecimal, so it does not depend on the session's
  // character set or quoting rules.
  std::string WithLiterals() const;

 private:
  std::string Call(const std::vector<std::string>& arguments) const;

  const Dialect dialect_;
  const std::string id_;
  const bool tombstone_;
  std::vector<Value> values_;  // Text, bytes or NULL.
};

}  // namespace assent::client
