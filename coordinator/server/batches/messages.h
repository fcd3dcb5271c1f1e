// Batch as plain values for the driver (batch_service.proto). Statements and results stay encoded.
#pragma once

#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// The statements of one resource.
struct BatchPart {
  std::vector<uint32_t> indexes{};  // In the request.
  std::string statements{};         // As in link::BatchPart.
  std::string results{};            // As in link::BatchPartDone.
};

struct BatchAnswer {
  Gtrid gtrid;
  CommitAnswer commit{};
  bool committed_before = false;
  std::optional<uint32_t> failed_statement{};
  std::vector<BatchPart> parts{};
};

struct BatchCall {
  BeginCall begin;  // With one branch for each part.
  std::vector<BatchPart> parts{};
  Reply<BatchAnswer> reply{};
  access::Permit permit{};
};

}  // namespace assent::coordinator
