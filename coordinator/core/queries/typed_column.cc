#include "coordinator/core/queries/typed_column.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <optional>
#include <unordered_map>
#include <utility>
#include <variant>

#include "coordinator/core/queries/collation.h"
#include "coordinator/core/queries/exact_number.h"
#include "coordinator/core/queries/time_text.h"

namespace assent::coordinator {
namespace {

using query::ColumnKind;
using query::Value;

std::string TextOf(const Value& value) {
  if (const auto* truth = std::get_if<bool>(&value)) return *truth ? "true" : "false";
  if (const auto* integer = std::get_if<int64_t>(&value)) return std::to_string(*integer);
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* real = std::get_if<double>(&value)) {
    char shortest[32];
    return {shortest, std::to_chars(shortest, std::end(shortest), *real).ptr};
  }
  return "";
}

bool IsNull(const Value& value) { return std::holds_alternative<std::monostate>(value); }

// nullopt if the value is inexact or not a number.
std::optional<ExactNumber> ExactOf(const Value& value) {
  if (std::holds_alternative<double>(value)) return std::nullopt;
  return ExactNumber::Parse(TextOf(value));
}

std::optional<double> RealOf(const Value& value) {
  if (const auto* real = std::get_if<double>(&value)) return *real;
  if (!ExactOf(value)) return std::nullopt;
  const std::string text = TextOf(value);
  double real = 0;
  std::from_chars(text.data(), text.data() + text.size(), real);
  return real;
}

// Returns false if either is not a number.
bool AddTo(Value* sum, const Value& value) {
  if (IsNull(value)) return true;
  if (!RealOf(value)) return false;
  if (IsNull(*sum)) {
    *sum = value;
    return true;
  }
  auto exact = ExactOf(*sum);
  const auto more = ExactOf(value);
  if (!exact || !more) {
    *sum = *RealOf(*sum) + *RealOf(value);
    return true;
  }
  exact->Add(*more);
  const std::string text = exact->Text();
  int64_t integer = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), integer);
  const bool fits = read.ec == std::errc() && read.ptr == text.data() + text.size();
  const bool both_integers =
      std::holds_alternative<int64_t>(*sum) && std::holds_alternative<int64_t>(value);
  *sum = fits && both_integers ? Value(integer) : Value(text);
  return true;
}

// ---- Errors -------------------------------------------------------------------------------------

constexpr char kAsBytes[] = "convert_to(x::text, 'UTF8') or CAST(x AS BINARY)";

std::string QuoteCell(const TypedCell& cell) {
  const std::string text = TextOf(cell.value);
  size_t size = std::min<size_t>(text.size(), 100);
  while (size > 0 && (text[size] & 0xC0) == 0x80) --size;  // Keeps UTF-8 characters whole.
  return "'" + text.substr(0, size) + "'";
}

std::string DescribeCell(const TypedCell& cell) {
  return QuoteCell(cell) + " (" + cell.column.type + ", from " + cell.resource + ")";
}

Status Incomparable(const TypedCell& a, const TypedCell& b, const std::string& why) {
  return InvalidArgument("reduce cannot compare " + DescribeCell(a) + " with " + DescribeCell(b) +
                         " in column " + a.column.name + ": " + why);
}

// ---- Sort keys ----------------------------------------------------------------------------------

// Each kind of column sets one of the parts.
struct CellKey {
  int rank = 0;  // Of a number: -Infinity < finite < Infinity < NaN.
  std::optional<ExactNumber> number = {};
  TimeKey time = {};
  std::string text = {};

  int Compare(const CellKey& other) const {
    if (rank != other.rank) return rank - other.rank;
    if (number && other.number) return number->Compare(*other.number);
    if (time != other.time) return time < other.time ? -1 : 1;
    return text.compare(other.text);
  }
};

std::optional<CellKey> NumberKey(const Value& value) {
  std::string text = TextOf(value);
  if (text == "-Infinity" || text == "-inf") return CellKey{.rank = -1};
  if (text == "Infinity" || text == "inf") return CellKey{.rank = 1};
  if (text == "NaN" || text == "nan" || text == "-nan") return CellKey{.rank = 2};
  if (const auto* truth = std::get_if<bool>(&value)) text = *truth ? "1" : "0";
  if (const auto* real = std::get_if<double>(&value)) {
    char digits[400];  // Enough for any double without an exponent.
    text.assign(digits,
                std::to_chars(digits, std::end(digits), *real, std::chars_format::fixed).ptr);
  }
  auto number = ExactNumber::Parse(text);
  if (!number) return std::nullopt;
  return CellKey{.number = std::move(number)};
}

std::optional<CellKey> KeyOfCell(const TypedCell& cell) {
  if (cell.kind == ColumnKind::kNumber) return NumberKey(cell.value);
  std::string text = TextOf(cell.value);
  const auto of_time = [](std::optional<TimeKey> time) {
    return time ? std::optional(CellKey{.time = *time}) : std::nullopt;
  };
  switch (cell.kind) {
    case ColumnKind::kLocalTime:
    case ColumnKind::kSessionTime:
      return of_time(ParseLocalTime(text));
    case ColumnKind::kInstant:
      return of_time(ParseInstant(text));
    case ColumnKind::kDuration:
      return of_time(ParseInterval(text));
    case ColumnKind::kComposite:
      return std::nullopt;
    case ColumnKind::kPaddedText:
      text.erase(text.find_last_not_of(' ') + 1);
      [[fallthrough]];
    default:
      return CellKey{.text = std::move(text)};
  }
}

// Kinds of the same family have comparable keys.
ColumnKind FamilyOf(ColumnKind kind) {
  using enum ColumnKind;
  if (IsText(kind) || kind == kUuid || kind == kJson || kind == kOther) return kText;
  return kind == kSessionTime ? kLocalTime : kind;
}

Status CheckTimeZones(const TypedCell& a, const TypedCell& b) {
  if (a.resource == b.resource) return Ok();
  for (const TypedCell* cell : {&a, &b}) {
    if (!cell->column.time_zone.empty()) continue;
    return Incomparable(
        a, b,
        "the agent of " + cell->resource +
            " reports no time zone. Select UNIX_TIMESTAMP(x), or upgrade the agent");
  }
  if (a.column.time_zone == b.column.time_zone) return Ok();
  return Incomparable(a, b,
                      "the time zones differ (" + a.column.time_zone + "; " + b.column.time_zone +
                          "). Select UNIX_TIMESTAMP(x)");
}

struct KeyedRow {
  size_t row = 0;
  CellKey key = {};
};
struct SortedRows {
  std::vector<KeyedRow> values;
  std::vector<size_t> nulls;
};

// Orders text, and types of unknown order, by their bytes. The caller checks whether that suffices.
Result<SortedRows> SortCells(const std::vector<TypedCell>& cells, std::span<const size_t> rows,
                             TypedColumn::Direction direction) {
  SortedRows sorted;
  for (const size_t row : rows) {
    if (IsNull(cells[row].value)) {
      sorted.nulls.push_back(row);
    } else {
      sorted.values.push_back({.row = row});
    }
  }
  if (sorted.values.size() < 2) return sorted;
  const TypedCell& first = cells[sorted.values.front().row];
  const TypedCell* zoned = nullptr;
  for (KeyedRow& one : sorted.values) {
    const TypedCell& cell = cells[one.row];
    if (FamilyOf(cell.kind) != FamilyOf(first.kind)) {
      return Incomparable(first, cell,
                          "the types differ. Cast the column to one type in the query");
    }
    if (cell.kind == ColumnKind::kSessionTime) {
      if (zoned == nullptr) zoned = &cell;
      if (Status same = CheckTimeZones(*zoned, cell); !same.ok()) return same;
    }
    std::optional<CellKey> key = KeyOfCell(cell);
    if (!key) {
      return InvalidArgument("reduce cannot compare " + DescribeCell(cell) + " in column " +
                             cell.column.name +
                             ": the format is not supported. Select a number or text instead, such "
                             "as extract(epoch FROM x)");
    }
    one.key = *std::move(key);
  }
  std::ranges::sort(sorted.values, [direction](const KeyedRow& a, const KeyedRow& b) {
    const int order = a.key.Compare(b.key);
    if (order == 0) return a.row < b.row;
    return (order < 0) == (direction == TypedColumn::Direction::kAscending);
  });
  return sorted;
}

// ---- Comparisons that byte order cannot decide --------------------------------------------------

Status CheckByteOrder(const std::vector<TypedCell>& cells, const KeyedRow& a, const KeyedRow& b) {
  if (a.key.text == b.key.text) return Ok();
  const TypedCell& left = cells[a.row];
  const TypedCell& right = cells[b.row];
  if (FamilyOf(left.kind) != ColumnKind::kText) return Ok();
  if (left.kind == ColumnKind::kUuid && right.kind == ColumnKind::kUuid) return Ok();
  if (!IsText(left.kind) || !IsText(right.kind)) {
    return Incomparable(left, right,
                        "only the database knows the order of this type. Cast the column to a "
                        "number, a timestamp or text in the query");
  }
  if (OrderIgnoresCollation(a.key.text, b.key.text)) return Ok();
  return Incomparable(left, right,
                      std::string("their order depends on the collation. Select ") + kAsBytes +
                          " to order by bytes, or use union");
}

// "[1.0, 2.50]" becomes "[1, 2.5]".
std::string TrimFractions(const std::string& text) {
  std::string trimmed;
  size_t begin = 0;
  for (size_t point = 0; (point = text.find('.', begin)) != std::string::npos;) {
    const size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
    const size_t last = text.find_last_not_of('0', end - 1);
    trimmed.append(text, begin, (last == point ? point : last + 1) - begin);
    begin = end;
  }
  return trimmed.append(text, begin);
}

Status CheckLookalikes(const std::vector<TypedCell>& cells, const std::vector<KeyedRow>& values) {
  const bool loose = std::ranges::any_of(values, [&](const KeyedRow& one) {
    const ColumnKind kind = cells[one.row].kind;
    return kind == ColumnKind::kLooseText || kind == ColumnKind::kJson ||
           kind == ColumnKind::kOther;
  });
  if (!loose) return Ok();
  std::array<std::unordered_map<std::u32string, const KeyedRow*>, 2> seen;
  for (const KeyedRow& one : values) {
    const bool json = cells[one.row].kind == ColumnKind::kJson;
    auto keys = LooseKeys(json ? TrimFractions(one.key.text) : one.key.text);
    for (size_t i = 0; i < keys.size(); ++i) {
      const KeyedRow& other = *seen[i].try_emplace(std::move(keys[i]), &one).first->second;
      if (other.key.text == one.key.text) continue;
      return Incomparable(cells[other.row], cells[one.row],
                          std::string("the type or collation may treat them as equal. Group by one "
                                      "spelling, such as lower(trim(x)), to merge them, or by ") +
                              kAsBytes + " to keep them apart");
    }
  }
  return Ok();
}

}  // namespace

TypedColumn::TypedColumn(const std::map<std::string, query::Rows>& answers, size_t index) {
  for (const auto& [resource, answer] : answers) {
    const query::Column& column = answer.columns[index];
    const ColumnKind kind = query::KindOfType(column.type);
    for (const query::Row& row : answer.rows)
      cells_.push_back({row[index], resource, column, kind});
  }
}

Result<std::vector<std::vector<size_t>>> TypedColumn::Group(std::span<const size_t> rows) const {
  Result<SortedRows> sorted = SortCells(cells_, rows, Direction::kAscending);
  if (!sorted.ok()) return sorted.status();
  const std::vector<KeyedRow>& values = sorted->values;
  if (Status distinct = CheckLookalikes(cells_, values); !distinct.ok()) return distinct;
  std::vector<std::vector<size_t>> groups;
  for (size_t i = 0; i < values.size(); ++i) {
    if (i == 0 || values[i].key.Compare(values[i - 1].key) != 0) groups.emplace_back();
    groups.back().push_back(values[i].row);
  }
  if (!sorted->nulls.empty()) groups.push_back(std::move(sorted->nulls));
  return groups;
}

Result<std::vector<size_t>> TypedColumn::First(std::span<const size_t> rows, size_t count,
                                               Direction direction) const {
  const Result<SortedRows> sorted = SortCells(cells_, rows, direction);
  if (!sorted.ok()) return sorted.status();
  const std::vector<KeyedRow>& values = sorted->values;
  // The rows that are dropped must follow the last one kept; their own order does not matter.
  for (size_t i = 1; i < values.size(); ++i) {
    Status certain = CheckByteOrder(cells_, values[std::min(i, count) - 1], values[i]);
    if (!certain.ok()) return certain;
  }
  std::vector<size_t> first;
  for (const KeyedRow& one : values) first.push_back(one.row);
  first.insert(first.end(), sorted->nulls.begin(), sorted->nulls.end());
  first.resize(std::min(count, first.size()));
  return first;
}

Result<Value> TypedColumn::Sum(std::span<const size_t> rows) const {
  Value sum;
  for (const size_t row : rows) {
    const TypedCell& cell = cells_[row];
    // Text is accepted because some statements, such as SHOW STATUS, return numbers as text.
    const bool addable =
        cell.kind == ColumnKind::kNumber || cell.kind == ColumnKind::kJson || IsText(cell.kind);
    if (IsNull(cell.value) || (addable && AddTo(&sum, cell.value))) continue;
    return InvalidArgument("reduce sum: column " + cell.column.name + " of " + cell.resource +
                           " holds " + QuoteCell(cell) +
                           ", which is not a number: convert it in the query, with CAST, "
                           "extract(epoch FROM x) or TIME_TO_SEC(x)");
  }
  return sum;
}

}  // namespace assent::coordinator
