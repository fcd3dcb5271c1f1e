// The columns of an outbox row `o` that make a Message.
//
// Other tables are read through scalar subqueries, which no planner turns into a join: each query
// then walks one index of the outbox in order, and stops at its limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "outbox/core/message.h"
#include "outbox/store/sql_runner.h"

namespace assent::outbox {

inline constexpr std::string_view kSealOfRow =
    "(SELECT s.gtrid FROM #seals s WHERE s.token = o.token)";
inline constexpr std::string_view kFromQueue =
    " FROM #outbox o {by_destination} WHERE o.destination = ";

// Their positions. The caller adds the payload, and any further columns.
enum MessageField : uint8_t {
  kSeqField,
  kIdField,
  kKeyField,
  kOperationField,
  kActionField,
  kPayloadBytesField,
  kSealField,
  kHeadersField,
  kPayloadField,
  kMessageFields,
};

// Begins with SELECT, and ends with a comma.
std::string MessageColumns();
Message TakeMessage(Values& row);

// A column of the block of the row's lane, or NULL. $1 is the destination.
std::string OfBlock(std::string_view column, std::string_view condition = "TRUE");
std::string OldestRows(size_t limit);

// A block's reason and response are stored in one column.
std::string StoredReason(const Block& block, bool with_response);
Block ReasonAndResponseOf(std::string_view stored);

}  // namespace assent::outbox
