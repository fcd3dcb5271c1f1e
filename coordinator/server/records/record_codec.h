// Encodes log records in their permanent format, proto/assent/v1/log_records.proto.
#pragma once

#include "coordinator/server/state/codec.h"

namespace assent::coordinator {

class RecordCodec final : public Codec {
 public:
  std::string Encode(const Record& record) const override;
  Result<Record> Decode(std::string_view bytes) const override;
  std::string EncodeState(const DecisionTable::State& state) const override;
  Result<DecisionTable::State> DecodeState(std::string_view bytes) const override;
};

// The gtrids still readable in damaged records, for error messages: "bank.…, bank.…".
std::string GtridsIn(std::string_view bytes);

}  // namespace assent::coordinator
