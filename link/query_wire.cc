#include "link/query_wire.h"

#include <chrono>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <variant>

#include "link/wire.h"

namespace assent::link {
namespace {

void Fill(const query::Value& from, v1::Value* to) {
  std::visit(
      [to](const auto& value) {
        using T = std::decay_t<decltype(value)>;
        if constexpr (std::is_same_v<T, bool>) to->set_boolean(value);
        if constexpr (std::is_same_v<T, int64_t>) to->set_integer(value);
        if constexpr (std::is_same_v<T, double>) to->set_real(value);
        if constexpr (std::is_same_v<T, std::string>) to->set_text(Words(value, SIZE_MAX));
      },
      from);
}

query::Value Read(const v1::Value& from) {
  switch (from.kind_case()) {
    case v1::Value::kBoolean:
      return from.boolean();
    case v1::Value::kInteger:
      return from.integer();
    case v1::Value::kReal:
      return from.real();
    case v1::Value::kText:
      return from.text();
    default:
      return std::monostate();
  }
}

}  // namespace

void Fill(const query::Rows& from, Columns* columns, Rows* rows) {
  for (const query::Column& one : from.columns) {
    v1::Column* column = columns->Add();
    column->set_name(Words(one.name));
    column->set_type(Words(one.type));
  }
  for (const query::Row& one : from.rows) {
    v1::Row* row = rows->Add();
    for (const query::Value& value : one) Fill(value, row->add_values());
  }
}

void Fill(const QueryAsked& from, v1::QueryDatabase* to) {
  to->set_request_id(from.request);
  to->set_resource(from.resource);
  to->set_sql(from.sql);
  to->set_of_primary(from.of_primary);
  to->set_authorized(from.authorized);
  to->set_limit_ms(static_cast<uint32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(from.limit).count()));
}

void Fill(const QueryTold& from, v1::DatabaseQueried* to) {
  to->set_request_id(from.request);
  to->set_begun(from.begun);
  Fill(from.rows, to->mutable_columns(), to->mutable_rows());
  if (!from.rows.columns.empty()) to->set_time_zone(Words(from.rows.columns.front().time_zone));
  to->set_more(from.more);
  to->set_rows_in_all(from.rows_in_all);
  to->set_problem(Words(from.problem));
}

query::Rows FromProto(const Columns& columns, const Rows& rows) {
  query::Rows read;
  for (const v1::Column& one : columns) read.columns.push_back({one.name(), one.type()});
  for (const v1::Row& one : rows) {
    query::Row& row = read.rows.emplace_back();
    for (const v1::Value& value : one.values()) row.push_back(Read(value));
  }
  return read;
}

QueryAsked FromProto(const v1::QueryDatabase& from) {
  return {.request = from.request_id(),
          .resource = from.resource(),
          .sql = from.sql(),
          .limit = std::chrono::milliseconds(from.limit_ms()),
          .of_primary = from.of_primary(),
          .authorized = from.authorized()};
}

QueryTold FromProto(const v1::DatabaseQueried& from) {
  query::Rows rows = FromProto(from.columns(), from.rows());
  for (query::Column& column : rows.columns) column.time_zone = from.time_zone();
  return {.request = from.request_id(),
          .begun = from.begun(),
          .rows = std::move(rows),
          .more = from.more(),
          .rows_in_all = from.rows_in_all(),
          .problem = from.problem()};
}

}  // namespace assent::link
