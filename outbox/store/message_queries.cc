// Other tables are read through scalar subqueries, which no planner turns into a join: each query
// then walks one index of the outbox in order, and stops at its limit.
#include "outbox/store/message_queries.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/concat.h"

namespace assent::outbox {
namespace {

// Read returns this many bytes of payloads at most, or one message.
constexpr int64_t kReadBytesMax = 4 << 20;

// The positions of MessageColumns, and of the columns that follow them.
enum Field : uint8_t {
  kSeqField,
  kIdField,
  kKeyField,
  kOperationField,
  kActionField,
  kPayloadBytesField,
  kSealField,
  kFailuresField,
  kHeadersField,
  kPayloadField,
  kAgeField,
  kReasonField,
};

constexpr std::string_view kSealOfRow = "(SELECT s.gtrid FROM #seals s WHERE s.token = o.token)";
constexpr std::string_view kOfDestination =
    " FROM #outbox o {by_destination} WHERE o.destination = $1";

// A column of the block of the row's lane, or NULL. EXISTS runs once for the statement, and usually
// saves a lookup for each row.
std::string OfBlock(std::string_view column, std::string_view condition) {
  return Concat({"CASE WHEN EXISTS (SELECT 1 FROM #blocks WHERE destination = $1) THEN (SELECT b.",
                 column,
                 " FROM #blocks b WHERE b.destination = o.destination AND b.lane = {lane} AND ",
                 condition, ") END"});
}

std::string ReasonOfRow() { return OfBlock("reason", "b.id = o.id"); }

std::string MessageColumns() {
  return Concat({"SELECT o.seq, o.id, o.msg_key, o.operation, o.action, o.payload_bytes, ",
                 kSealOfRow, ", ", OfBlock("failures", kBlockHasRow)});
}

std::string ListedColumns(std::string_view headers_and_payload) {
  return Concat(
      {MessageColumns(), ", ", headers_and_payload, ", {now} - o.created_ms, ", ReasonOfRow()});
}

Operation OperationNamed(std::string_view name) {
  for (Operation operation : {Operation::kOpen, Operation::kConfirm, Operation::kCancel}) {
    if (name == OperationName(operation)) return operation;
  }
  return Operation::kMessage;
}

std::vector<std::pair<std::string, std::string>> HeadersOfLines(std::string_view lines) {
  std::vector<std::pair<std::string, std::string>> headers;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    const size_t colon = line.find(':');
    headers.emplace_back(line.substr(0, colon), line.substr(colon + 1));
  }
  std::ranges::sort(headers);  // The databases order the members of an object differently.
  return headers;
}

Message TakeMessage(Values& row) {
  Message message{.row = {.seq = IntegerOf(row[kSeqField]), .id = TakeString(row[kIdField])},
                  .operation = OperationNamed(TakeString(row[kOperationField])),
                  .action = TakeString(row[kActionField]),
                  .headers = HeadersOfLines(TakeString(row[kHeadersField])),
                  .payload = TakeString(row[kPayloadField]),
                  .sealed_by = TakeString(row[kSealField]),
                  .failures = static_cast<int>(IntegerOf(row[kFailuresField]))};
  if (!IsNull(row[kKeyField])) message.key = TakeString(row[kKeyField]);
  return message;
}

// The database's clock may have been set back.
Milliseconds AgeOf(const adapters::Value& value) {
  return Milliseconds(std::max<int64_t>(IntegerOf(value), 0));
}

Listed TakeListed(const std::string& destination, Values& row) {
  return {.destination = destination,
          .message = TakeMessage(row),
          .payload_bytes = IntegerOf(row[kPayloadBytesField]),
          .age = AgeOf(row[kAgeField]),
          .blocked_by = TakeString(row[kReasonField])};
}

std::string OldestRows(size_t limit) {
  return " ORDER BY o.seq LIMIT " + std::to_string(std::min<size_t>(limit, INT32_MAX));
}

}  // namespace

Result<std::vector<Message>> MessageQueries::Read(const std::string& destination, size_t limit,
                                                  bool retries) {
  const auto inline_bytes_max = static_cast<int64_t>(kReadBytesMax / std::max<size_t>(limit, 1));
  auto rows = runner_.Query(
      "reading the outbox",
      Concat({MessageColumns(), ", o.headers, CASE WHEN o.payload_bytes <= $2 THEN {payload} END",
              kOfDestination,
              " AND (SELECT COUNT(*) FROM #pauses WHERE destination = $1) = 0"
              " AND o.operation <> 'open' AND COALESCE(",
              OfBlock("until_ms", kBlockHasRow), retries ? ", 0) <= {now}" : ", -1) < 0",
              OldestRows(limit)}),
      {destination, inline_bytes_max});
  if (!rows.ok()) return rows.status();
  std::vector<Message> messages;
  std::vector<size_t> large;
  int64_t bytes = 0;
  for (Values& row : *rows) {
    bytes += IntegerOf(row[kPayloadBytesField]);
    if (bytes > kReadBytesMax && !messages.empty()) break;
    if (IsNull(row[kPayloadField])) large.push_back(messages.size());
    messages.push_back(TakeMessage(row));
  }
  if (Status fetched = FetchPayloads(destination, large, messages); !fetched.ok()) return fetched;
  return messages;
}

Status MessageQueries::FetchPayloads(const std::string& destination,
                                     const std::vector<size_t>& large,
                                     std::vector<Message>& messages) {
  if (large.empty()) return Ok();
  std::vector<RowId> wanted;
  wanted.reserve(large.size());
  for (const size_t position : large) wanted.push_back(messages[position].row);
  auto rows = runner_.Query("reading payloads", runner_.dialect().select_payloads,
                            {destination, RowList(wanted)});
  if (!rows.ok()) return rows.status();
  std::map<std::string, std::string> payloads;
  for (Values& row : *rows) {
    if (!IsNull(row[1])) payloads[TakeString(row[0])] = TakeString(row[1]);
  }
  for (const size_t position : large) {
    const auto found = payloads.find(messages[position].row.id);
    if (found == payloads.end()) {
      messages.resize(position);  // The row was deleted meanwhile; the result stays a prefix.
      break;
    }
    messages[position].payload = std::move(found->second);
  }
  return Ok();
}

Result<std::vector<std::string>> MessageQueries::DestinationNames() {
  constexpr std::string_view kWhat = "listing destinations";
  auto registered = runner_.Query(kWhat, "SELECT name FROM #destinations");
  if (!registered.ok()) return registered.status();
  std::set<std::string> names;
  for (Values& row : *registered) names.insert(TakeString(row[0]));
  // One index lookup for each name; DISTINCT would read every row.
  for (std::string last;;) {
    auto next = runner_.Query(kWhat,
                              "SELECT destination FROM #outbox {by_destination}"
                              " WHERE destination > $1 ORDER BY destination LIMIT 1",
                              {last});
    if (!next.ok()) return next.status();
    if (next->empty()) return std::vector<std::string>(names.begin(), names.end());
    last = TakeString(next->front()[0]);
    names.insert(last);
  }
}

Result<Backlog> MessageQueries::BacklogOf(const std::string& destination) {
  const std::string limit = " LIMIT " + std::to_string(kCountMax);
  const auto rows = runner_.Query(
      "measuring the backlog",
      Concat({"SELECT (SELECT COUNT(*) FROM #pauses WHERE destination = $1),"
              " (SELECT COUNT(*) FROM (SELECT 1",
              kOfDestination, limit, ") counted), {now} - (SELECT o.created_ms", kOfDestination,
              OldestRows(1),
              "), (SELECT COUNT(*) FROM (SELECT 1 FROM #blocks b WHERE b.destination = $1 AND ",
              kBlockHasRow, limit, ") blocked)"}),
      {destination});
  if (!rows.ok()) return rows.status();
  const Values& row = rows->at(0);
  return Backlog{.destination = destination,
                 .paused = IntegerOf(row[0]) != 0,
                 .messages = IntegerOf(row[1]),
                 .oldest_age = AgeOf(row[2]),
                 .blocked_keys = IntegerOf(row[3])};
}

Result<std::vector<Backlog>> MessageQueries::Survey() {
  const auto names = DestinationNames();
  if (!names.ok()) return names.status();
  std::vector<Backlog> backlogs;
  for (const std::string& name : *names) {
    auto backlog = BacklogOf(name);
    if (!backlog.ok()) return backlog.status();
    backlogs.push_back(*std::move(backlog));
  }
  return backlogs;
}

Result<std::vector<Listed>> MessageQueries::List(const std::string& destination, bool blocked,
                                                 size_t limit) {
  const std::string condition =
      blocked ? Concat({" AND (", ReasonOfRow(), " IS NOT NULL OR ", kSealOfRow, " IS NOT NULL)"})
              : "";
  auto rows = runner_.Query(
      "listing messages",
      Concat({ListedColumns("NULL, NULL"), kOfDestination, condition, OldestRows(limit)}),
      {destination});
  if (!rows.ok()) return rows.status();
  std::vector<Listed> listed;
  for (Values& row : *rows) listed.push_back(TakeListed(destination, row));
  return listed;
}

Result<std::optional<Listed>> MessageQueries::Find(const std::string& destination, int64_t seq) {
  auto rows = runner_.Query(
      "reading a message",
      Concat({ListedColumns("o.headers, {payload}"), kOfDestination, " AND o.seq = $2"}),
      {destination, seq});
  if (!rows.ok()) return rows.status();
  if (rows->empty()) return std::optional<Listed>();
  return std::optional(TakeListed(destination, rows->front()));
}

}  // namespace assent::outbox
