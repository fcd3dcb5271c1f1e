// What several databases answer to one question, folded into one answer. Pure.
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
  // "union": all rows, with the name of their database in front; "top:10": only those ten of them
  // whose last column is the greatest. "sum", "min" and "max" fold the last column of the rows that
  // are alike in all others; "sum,max" folds the last two. "count" counts the rows that are alike.
  // Empty is "union". INVALID_ARGUMENT: anything else.
  static Result<AnswerFold> Make(std::string_view how);

  // The answers by name of their database. INVALID_ARGUMENT: they have different numbers of
  // columns, something to be summed is no number, or values cannot be compared (typed_column.h).
  Result<query::Rows> Fold(std::map<std::string, query::Rows> answers) const;

 private:
  enum class Step { kSum, kMin, kMax };
  enum class Kind { kUnion, kTop, kCount, kSteps };

  static Result<query::Rows> Union(std::map<std::string, query::Rows> answers);
  Result<query::Rows> FoldColumns(const std::map<std::string, query::Rows>& answers) const;

  Kind kind_ = Kind::kUnion;
  std::vector<Step> steps_;  // Of the last columns.
  size_t top_ = 0;
};

}  // namespace assent::coordinator
