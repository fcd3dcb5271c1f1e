// The link's messages about outboxes (docs/internals/outbox.md), as in agent_link.proto.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"

namespace assent::link {

// The numbers are those of assent.v1.SealedTransaction.State.
enum class SealState : uint8_t { kPending = 0, kFinished = 1, kInDoubt = 2 };

struct SealQuestion {
  std::string resource;
  std::vector<Gtrid> gtrids{};  // Empty: asks whether all branches of the resource are sealed.
};

struct SealedTransaction {
  Gtrid gtrid;
  SealState state = SealState::kPending;
};
struct SealAnswer {
  std::string resource;
  std::vector<SealedTransaction> transactions{};
  std::optional<std::string> unready{};  // For a question without gtrids. Empty: they are.
};

// An operator's command. The requests and the reply are encoded messages of outbox.proto.
struct OutboxCommand {
  uint64_t request = 0;
  std::string resource;
  std::string list{};  // Either this or `manage` is set.
  std::string manage{};
};
struct OutboxCommandDone {
  uint64_t request = 0;
  Status status{};
  std::string reply{};
};

}  // namespace assent::link
