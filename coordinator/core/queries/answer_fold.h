// Reduces the results of one query on several databases to a single result. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/types/query_rows.h"

namespace assent::coordinator {

class AnswerFold {
 public:
  // `how` is one of:
  // - "union" or empty: all rows, each prefixed with the name of its database.
  // - "top:10": the ten such rows with the greatest last column.
  // - "sum", "min", "max": aggregates the last column, grouped by all other columns. "sum,max"
  //   aggregates the last two.
  // - "count": counts equal rows.
  // Returns INVALID_ARGUMENT for anything else.
  static Result<AnswerFold> Make(std::string_view how);

  // `answers` is keyed by database name. Returns INVALID_ARGUMENT if the column counts differ, a
  // value to sum is not a number, or values cannot be compared (typed_column.h).
  Result<query::Rows> Fold(std::map<std::string, query::Rows> answers) const;

 private:
  enum class Step { kSum, kMin, kMax };
  enum class Kind { kUnion, kTop, kCount, kSteps };

  static Result<query::Rows> Union(std::map<std::string, query::Rows> answers);
  Result<query::Rows> FoldColumns(const std::map<std::string, query::Rows>& answers) const;

  Kind kind_ = Kind::kUnion;
  std::vector<Step> steps_;  // One for each of the last columns.
  size_t top_ = 0;
};

}  // namespace assent::coordinator
