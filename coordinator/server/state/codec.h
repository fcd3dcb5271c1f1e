// The driver's interface for encoding and decoding log records. The production implementation is
// records/record_codec.h.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

// Stateless, so thread-safe.
class Codec {
 public:
  virtual ~Codec() = default;

  virtual std::string Encode(const Record& record) const = 0;
  // FAILED_PRECONDITION: unknown kind or field; the node is older than its log and must be
  // upgraded. DATA_LOSS: malformed bytes. Both stop the node, because skipping a record could lose
  // a decision.
  virtual Result<Record> Decode(std::string_view bytes) const = 0;

  virtual std::string EncodeState(const DecisionTable::State& state) const = 0;
  // Errors as Decode.
  virtual Result<DecisionTable::State> DecodeState(std::string_view bytes) const = 0;

  // Leaves out the key of transaction tokens, which a restore replaces.
  std::string EncodeBackup(const DecisionTable::State& state) const {
    if (state.policy.secret.empty()) return EncodeState(state);
    DecisionTable::State copy = state;
    copy.policy.secret.clear();
    return EncodeState(copy);
  }
};

}  // namespace assent::coordinator
