// The calls of `assentctl outbox`. An agent of the resource runs them.
#pragma once

#include <string>

#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

// The requests and the reply are encoded messages of outbox.proto.
struct OutboxAnswer {
  std::string reply{};
};
struct ListOutboxCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string resource;
  std::string request;
  Reply<OutboxAnswer> reply{};
};
struct ManageOutboxCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string resource;
  std::string request;
  std::string description;  // For the audit log.
  bool reads_payload = false;
  Reply<OutboxAnswer> reply{};
  Operator by{};
};

}  // namespace assent::coordinator
