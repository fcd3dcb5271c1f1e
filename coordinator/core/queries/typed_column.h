// One column of the answers of several databases, compared and added according to its type. Where
// the result could differ from that of a single database, a method returns INVALID_ARGUMENT with a
// remedy. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/types/column_kind.h"
#include "base/types/query_rows.h"

namespace assent::coordinator {

// A value and its origin.
struct TypedCell {
  const query::Value& value;
  const std::string& resource;
  const query::Column& column;
  query::ColumnKind kind;
};

// Rows are numbered across all answers, in the order of the map. Pass `rows` in ascending order.
class TypedColumn {
 public:
  enum class Direction { kAscending, kDescending };

  // `answers` must outlive this object.
  TypedColumn(const std::map<std::string, query::Rows>& answers, size_t index);

  const query::Value& at(size_t row) const { return cells_[row].value; }

  // Splits `rows` into groups of equal values, each in the order of `rows`.
  Result<std::vector<std::vector<size_t>>> Group(std::span<const size_t> rows) const;
  // The first `count` of `rows` after a stable sort. NULL comes last in both directions.
  Result<std::vector<size_t>> First(std::span<const size_t> rows, size_t count,
                                    Direction direction) const;
  // Ignores NULL.
  Result<query::Value> Sum(std::span<const size_t> rows) const;

 private:
  std::vector<TypedCell> cells_;
};

}  // namespace assent::coordinator
