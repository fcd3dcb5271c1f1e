// The value of a log key: entries of one term that became durable together.
//
//   u8 version = 1 | u64 term | u64 index of the first entry | u32 count
//   count times: u32 length | bytes
//   u32 CRC-32C of all preceding bytes
//
// Numbers are little-endian. An empty entry is the no-op that begins a term.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "txlog/decision_log.h"

namespace assent::txlog::etcd {

// The encoding overhead of a batch, and of each record.
inline constexpr size_t kBatchBytes = 1 + 8 + 8 + 4 + 4;
inline constexpr size_t kRecordBytes = 4;

struct Batch {
  Term term = 0;
  Index first_index = 0;
  std::vector<std::string> records;  // At least one.

  Index last_index() const { return first_index + records.size() - 1; }

  bool operator==(const Batch&) const = default;
};

std::string Encode(const Batch& batch);
// nullopt if `bytes` is not a valid encoding.
std::optional<Batch> DecodeBatch(std::string_view bytes);

}  // namespace assent::txlog::etcd
