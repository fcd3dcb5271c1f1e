#include "ctl/transactions/ask_command.h"

#include <charconv>
#include <cmath>
#include <iterator>

#include "base/types/column_kind.h"
#include "base/visible.h"
#include "ctl/output/csv.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

std::string TextOf(const v1::Value& value, const std::string& null) {
  switch (value.kind_case()) {
    case v1::Value::kBoolean:
      return value.boolean() ? "true" : "false";
    case v1::Value::kInteger:
      return std::to_string(value.integer());
    case v1::Value::kReal: {
      char shortest[32];
      return {shortest, std::to_chars(shortest, std::end(shortest), value.real()).ptr};
    }
    case v1::Value::kText:
      return value.text();
    default:
      return null;
  }
}

std::string ToText(const v1::AskReply& reply) {
  std::vector<Cells> rows(1);
  for (const v1::Column& column : reply.columns()) rows[0].push_back(Visible(column.name()));
  for (const v1::Row& row : reply.rows()) {
    Cells& cells = rows.emplace_back();
    for (const v1::Value& value : row.values()) cells.push_back(Visible(TextOf(value, "NULL")));
  }
  return reply.columns().empty() ? "" : Table(rows);
}

// Decimals arrive as text. Their form is checked as well as the type, because the column has the
// type that the first database reported.
bool IsNumberCell(const v1::Value& value, query::ColumnKind kind) {
  if (value.kind_case() != v1::Value::kText) return true;
  const std::string& text = value.text();
  return !query::IsText(kind) && text.starts_with('-') &&
         (text == "-Infinity" || text.find_first_not_of("0123456789.,:$", 1) == std::string::npos);
}

std::string ToCsv(const v1::AskReply& reply, bool raw) {
  std::string text;
  std::vector<query::ColumnKind> kinds;
  for (const v1::Column& column : reply.columns()) {
    text += (text.empty() ? "" : ",") + CsvCell(raw ? column.name() : InertText(column.name()));
    kinds.push_back(query::KindOfType(column.type()));
  }
  text += "\r\n";
  for (const v1::Row& row : reply.rows()) {
    for (int i = 0; i < row.values_size(); ++i) {
      if (i > 0) text += ',';
      const v1::Value& value = row.values(i);
      if (value.kind_case() == v1::Value::KIND_NOT_SET) continue;
      const bool verbatim = raw || (i < reply.columns_size() && IsNumberCell(value, kinds[i]));
      text += CsvCell(verbatim ? TextOf(value, "") : InertText(TextOf(value, "")));
    }
    text += "\r\n";
  }
  return text;
}

Json JsonOf(const v1::Value& value) {
  switch (value.kind_case()) {
    case v1::Value::kBoolean:
      return value.boolean();
    case v1::Value::kInteger:
      return value.integer();
    case v1::Value::kReal:
      // JSON has no such numbers, and null would mean NULL.
      if (std::isnan(value.real())) return "NaN";
      if (std::isinf(value.real())) return value.real() > 0 ? "Infinity" : "-Infinity";
      return value.real();
    case v1::Value::kText:
      return value.text();
    default:
      return nullptr;
  }
}

std::string ToJson(const v1::AskReply& reply) {
  Json columns = Json::array();
  for (const v1::Column& column : reply.columns()) columns.push_back(column.name());
  Json rows = Json::array();
  for (const v1::Row& row : reply.rows()) {
    Json& values = rows.emplace_back(Json::array());
    for (const v1::Value& value : row.values()) values.push_back(JsonOf(value));
  }
  return Dump({{"columns", std::move(columns)},
               {"rows", std::move(rows)},
               {"resources", reply.resources()},
               {"unasked", UnaskedArray(reply.unasked())},
               {"held_ms", reply.held_ms()}});
}

}  // namespace

void DescribeAsk(OptionSet& program, AskArguments& arguments) {
  OptionSet& command =
      program.AddCommand("ask", "Run a query on all databases in parallel and combine the results");
  command.AddArgument("sql", &arguments.sql,
                      "Read-only query that is valid on every selected database");
  command.Add("resources", &arguments.resources,
              "Query only these resources; 'shard_*' matches a prefix");
  command.Add("reduce", &arguments.reduce,
              "union: all rows; top:N: the N rows with the largest last column; count: occurrences "
              "of each row; sum, min or max: aggregate the last column (sum,max: the last two), "
              "grouped by the other columns");
  command.Add("limit_ms", &arguments.limit, "Response timeout for each database")
      .Between(1, 600'000);
  command.Add("consistent", &arguments.consistent,
              "Read a consistent snapshot across databases; briefly delays commits");
  command.Add("csv", &arguments.csv, "Print CSV");
  command.Add(
      "raw", &arguments.raw,
      "With --csv: leave formulas and control characters unescaped, for import by a program");
}

int RunAsk(const AskArguments& arguments, Connection& connection, const Io& io) {
  if (io.json && arguments.csv) {
    return io.Fail(InvalidArgument("--json and --csv are mutually exclusive"));
  }
  if (arguments.raw && !arguments.csv) {
    return io.Fail(InvalidArgument("--raw applies only to CSV: add --csv"));
  }
  v1::AskRequest request;
  request.set_sql(arguments.sql);
  for (const std::string& name : arguments.resources) request.add_resources(name);
  request.set_reduce(arguments.reduce);
  request.set_limit_ms(static_cast<uint32_t>(arguments.limit.count()));
  request.set_consistent(arguments.consistent);
  const auto reply = connection.Ask(request);
  if (!reply.ok()) {  // The message may quote values and column names.
    return io.Fail(Status(reply.status().code(), Visible(reply.status().message())));
  }
  io.out << (io.json         ? ToJson(*reply)
             : arguments.csv ? ToCsv(*reply, arguments.raw)
                             : ToText(*reply));
  for (const v1::UnaskedResource& one : reply->unasked()) {
    if (io.json) break;
    io.err << "assentctl: " << Visible(one.resource())
           << " is missing from the result: " << Visible(one.reason()) << "\n";
  }
  return reply->unasked().empty() ? kExitOk : kExitNeedsOperator;
}

}  // namespace assent::ctl
