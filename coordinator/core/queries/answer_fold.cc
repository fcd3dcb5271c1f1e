#include "coordinator/core/queries/answer_fold.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <numeric>
#include <span>
#include <utility>

#include "coordinator/core/queries/typed_column.h"

namespace assent::coordinator {
namespace {

using query::Row;
using query::Rows;
using query::Value;

constexpr size_t kTopMax = 10'000;

using RowNumbers = std::vector<size_t>;

std::vector<std::string> ColumnNames(const Rows& answer) {
  std::vector<std::string> names;
  for (const query::Column& column : answer.columns) names.push_back(column.name);
  return names;
}

Status CheckColumns(const std::map<std::string, Rows>& answers) {
  const std::string& first = answers.begin()->first;
  const std::vector<std::string> expected = ColumnNames(answers.begin()->second);
  for (const auto& [name, answer] : answers) {
    const std::vector<std::string> names = ColumnNames(answer);
    if (names.size() != expected.size()) {
      return InvalidArgument(name + " returns " + std::to_string(names.size()) + " columns and " +
                             first + " returns " + std::to_string(expected.size()) +
                             ": name the columns in the query");
    }
    if (names != expected && std::ranges::is_permutation(names, expected)) {
      return InvalidArgument(
          name + " and " + first +
          " return their columns in different orders: name the columns in the query");
    }
  }
  return Ok();
}

RowNumbers AllRowNumbers(const std::map<std::string, Rows>& answers) {
  RowNumbers rows;
  for (const auto& [name, answer] : answers) rows.resize(rows.size() + answer.rows.size());
  std::iota(rows.begin(), rows.end(), size_t{0});
  return rows;
}

// The rows that are equal in all `keys`, in the order of each group's first row.
Result<std::vector<RowNumbers>> GroupRows(RowNumbers rows, std::span<const TypedColumn> keys) {
  std::vector<RowNumbers> groups;
  if (!rows.empty()) groups.push_back(std::move(rows));
  for (const TypedColumn& key : keys) {
    for (const RowNumbers& group : std::exchange(groups, {})) {
      auto parts = key.Group(group);
      if (!parts.ok()) return parts.status();
      std::ranges::move(*parts, std::back_inserter(groups));
    }
  }
  std::ranges::sort(groups);
  return groups;
}

Result<Value> ExtremeOf(const TypedColumn& column, const RowNumbers& rows, bool greatest) {
  using enum TypedColumn::Direction;
  const auto first = column.First(rows, 1, greatest ? kDescending : kAscending);
  if (!first.ok()) return first.status();
  return column.at(first->front());
}

}  // namespace

Result<AnswerFold> AnswerFold::Make(std::string_view how) {
  constexpr std::string_view kTop = "top:";
  AnswerFold fold;
  if (how.empty() || how == "union") return fold;
  const auto wrong = [how] {
    return InvalidArgument(
        "reduce '" + std::string(how) + "': must be union, count, top:N with N from 1 to " +
        std::to_string(kTopMax) +
        ", or a comma-separated list of sum, min and max, one for each of the last columns");
  };
  if (how == "count") {
    fold.kind_ = Kind::kCount;
    return fold;
  }
  if (how.starts_with(kTop)) {
    how.remove_prefix(kTop.size());
    const auto read = std::from_chars(how.data(), how.data() + how.size(), fold.top_);
    if (read.ec != std::errc() || read.ptr != how.data() + how.size() || fold.top_ == 0 ||
        fold.top_ > kTopMax) {
      how = std::string_view(how.data() - kTop.size(), how.size() + kTop.size());
      return wrong();
    }
    fold.kind_ = Kind::kTop;
    return fold;
  }
  fold.kind_ = Kind::kSteps;
  for (size_t begin = 0; begin <= how.size();) {
    const size_t comma = std::min(how.find(',', begin), how.size());
    const std::string_view step = how.substr(begin, comma - begin);
    begin = comma + 1;
    if (step == "sum") {
      fold.steps_.push_back(Step::kSum);
    } else if (step == "min") {
      fold.steps_.push_back(Step::kMin);
    } else if (step == "max") {
      fold.steps_.push_back(Step::kMax);
    } else {
      return wrong();
    }
  }
  return fold;
}

Result<Rows> AnswerFold::Fold(std::map<std::string, Rows> answers) const {
  if (answers.empty()) return Rows();
  if (Status same = CheckColumns(answers); !same.ok()) return same;
  if (kind_ == Kind::kCount || kind_ == Kind::kSteps) return FoldColumns(answers);
  if (kind_ == Kind::kUnion) return Union(std::move(answers));
  const size_t columns = answers.begin()->second.columns.size();
  if (columns == 0) return InvalidArgument("reduce top: select a column to order by");
  const auto order = TypedColumn(answers, columns - 1)
                         .First(AllRowNumbers(answers), top_, TypedColumn::Direction::kDescending);
  if (!order.ok()) return order.status();
  Result<Rows> all = Union(std::move(answers));
  std::vector<Row> top;
  for (const size_t place : *order) top.push_back(std::move(all->rows[place]));
  all->rows = std::move(top);
  return all;
}

Result<Rows> AnswerFold::Union(std::map<std::string, Rows> answers) {
  Rows all;
  all.columns = {{.name = "resource", .type = ""}};
  for (const query::Column& column : answers.begin()->second.columns) all.columns.push_back(column);
  for (auto& [name, answer] : answers) {
    for (Row& row : answer.rows) {
      row.insert(row.begin(), name);
      all.rows.push_back(std::move(row));
    }
  }
  return all;
}

Result<Rows> AnswerFold::FoldColumns(const std::map<std::string, Rows>& answers) const {
  Rows folded{.columns = answers.begin()->second.columns, .rows = {}};
  const size_t columns = folded.columns.size();
  if (steps_.size() > columns) {
    return InvalidArgument("reduce names " + std::to_string(steps_.size()) +
                           " columns, but the result has " + std::to_string(columns));
  }
  const size_t key_columns = columns - steps_.size();
  const bool counts = kind_ == Kind::kCount;
  if (counts) folded.columns.push_back({.name = "count", .type = ""});
  std::vector<TypedColumn> typed;
  for (size_t i = 0; i < columns; ++i) typed.emplace_back(answers, i);
  const auto groups = GroupRows(AllRowNumbers(answers), std::span(typed).first(key_columns));
  if (!groups.ok()) return groups.status();
  for (const RowNumbers& group : *groups) {
    Row& row = folded.rows.emplace_back();
    for (size_t i = 0; i < key_columns; ++i) row.push_back(typed[i].at(group.front()));
    if (counts) row.emplace_back(static_cast<int64_t>(group.size()));
    for (const Step step : steps_) {
      const TypedColumn& column = typed[row.size()];
      Result<Value> value =
          step == Step::kSum ? column.Sum(group) : ExtremeOf(column, group, step == Step::kMax);
      if (!value.ok()) return value.status();
      row.push_back(*std::move(value));
    }
  }
  return folded;
}

}  // namespace assent::coordinator
