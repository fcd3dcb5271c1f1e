#include "outbox/store/message_columns.h"

#include <algorithm>

#include "base/concat.h"
#include "base/utf8_prefix.h"

namespace assent::outbox {
namespace {

constexpr size_t kStoredReasonBytesMax = 1024;
constexpr char kBeforeResponse = '\n';  // A reason has no control characters.

Operation OperationNamed(std::string_view name) {
  for (Operation operation : {Operation::kOpen, Operation::kConfirm, Operation::kCancel}) {
    if (name == OperationName(operation)) return operation;
  }
  return Operation::kMessage;
}

// No publisher can set the headers in which assent_publish_message stores its fields.
void TakeHeaderLines(std::string_view lines, Message& message) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    const size_t colon = line.find(':');
    const std::string_view name = line.substr(0, colon);
    if (name == "assent-route") {
      message.route = line.substr(colon + 1);
    } else if (name == "assent-tombstone") {
      message.tombstone = true;
    } else {
      message.headers.emplace_back(name, line.substr(colon + 1));
    }
  }
  std::ranges::sort(message.headers);  // The databases order the members of an object differently.
}

}  // namespace

std::string MessageColumns() {
  return Concat({"SELECT o.seq, o.id, o.msg_key, o.operation, o.action, o.payload_bytes, ",
                 kSealOfRow, ", o.headers, "});
}

Message TakeMessage(Values& row) {
  Message message{.row = {.seq = IntegerOf(row[kSeqField]), .id = TakeString(row[kIdField])},
                  .operation = OperationNamed(TakeString(row[kOperationField])),
                  .action = TakeString(row[kActionField]),
                  .payload = TakeString(row[kPayloadField]),
                  .sealed_by = TakeString(row[kSealField])};
  TakeHeaderLines(TakeString(row[kHeadersField]), message);
  if (!IsNull(row[kKeyField])) message.key = TakeString(row[kKeyField]);
  return message;
}

std::string OfBlock(std::string_view column, std::string_view condition) {
  return Concat({"(SELECT b.", column,
                 " FROM #blocks b WHERE b.destination = $1 AND b.lane = {lane} AND ", condition,
                 ")"});
}

std::string OldestRows(size_t limit) {
  // MySQL needs both columns to use the index in a correlated subquery, and MariaDB only the
  // second.
  return " ORDER BY /*!80000 o.destination, */ o.seq LIMIT " +
         std::to_string(std::min<size_t>(limit, INT32_MAX));
}

std::string StoredReason(const Block& block, bool with_response) {
  std::string stored = block.reason;
  if (with_response && !block.response.empty()) stored += kBeforeResponse + block.response;
  return Utf8Prefix(stored, kStoredReasonBytesMax);
}

Block ReasonAndResponseOf(std::string_view stored) {
  const std::string_view reason = stored.substr(0, stored.find(kBeforeResponse));
  stored.remove_prefix(std::min(stored.size(), reason.size() + 1));
  return {.row = {}, .lane = "", .reason = std::string(reason), .response = std::string(stored)};
}

}  // namespace assent::outbox
