#include "adapters/mysql/connection/limited_rows.h"

#include <cstdint>
#include <variant>

namespace assent::adapters::mysql {
namespace {

size_t SizeOf(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return text->size();
  if (const auto* bytes = std::get_if<Bytes>(&value)) return bytes->value.size();
  return sizeof(int64_t);
}

}  // namespace

bool LimitedRows::Refuse(std::string why) {
  too_large_ = std::move(why);
  sets_.clear();  // Free the memory now: draining the remaining rows may take a while.
  return false;
}

bool LimitedRows::Columns(std::vector<Column> columns) {
  for (const Column& column : columns) heading_bytes_ += sizeof column + column.name.size();
  if (heading_bytes_ > kResultBytesMax) {
    return Refuse("the statement has more than " + std::to_string(sets_.size()) +
                  " result sets; return fewer");
  }
  sets_.push_back({.columns = std::move(columns)});
  return true;
}

bool LimitedRows::Row(std::vector<Value> values) {
  if (rows_++ == kResultRowsMax) {
    return Refuse("the result has more than " + std::to_string(kResultRowsMax) +
                  " rows; select fewer, for example with LIMIT and keyset pagination");
  }
  for (const Value& value : values) bytes_ += SizeOf(value);
  if (bytes_ > kResultBytesMax) {
    return Refuse("the result has more than " + std::to_string(kResultBytesMax) +
                  " bytes; select fewer rows or columns");
  }
  sets_.back().rows.push_back(std::move(values));
  return true;
}

}  // namespace assent::adapters::mysql
