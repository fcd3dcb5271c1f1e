// The results of one call's statements. The session's thread encodes them, not the driver.
#pragma once

#include <cstddef>
#include <vector>

#include "adapters/resource_manager.h"
#include "assent/v1/branch_service.pb.h"

namespace assent::agent {

// The limit on one call's combined results, since replies must fit into a message that clients
// accept. Exceeding it fails like a single oversized result.
inline constexpr size_t kReplyBytesMax = 12 << 20;

struct Results {
  std::vector<v1::StatementResult> statements;
};

void ToProto(adapters::Value value, v1::Value* out);
void ToProto(adapters::Column column, v1::Column* out);
void ToProto(adapters::ResultSet result, v1::ResultSet* out);
void ToProto(adapters::ResultSet result, v1::StatementResult* out);

}  // namespace assent::agent
