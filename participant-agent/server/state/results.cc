#include "participant-agent/server/state/results.h"

#include <utility>

namespace assent::agent {
namespace {

struct ValueWriter {
  v1::Value* out;
  void operator()(std::monostate) const {}
  void operator()(bool value) const { out->set_boolean(value); }
  void operator()(int64_t value) const { out->set_integer(value); }
  void operator()(double value) const { out->set_real(value); }
  void operator()(std::string& value) const { out->set_text(std::move(value)); }
  void operator()(adapters::Bytes& value) const { out->set_blob(std::move(value.value)); }
  void operator()(adapters::Decimal& value) const { out->set_text(std::move(value.value)); }
};

template <typename Message>
void MoveRows(adapters::ResultSet& result, Message* out) {
  for (adapters::Column& column : result.columns) ToProto(std::move(column), out->add_columns());
  for (auto& row : result.rows) {
    v1::Row* to = out->add_rows();
    for (adapters::Value& value : row) ToProto(std::move(value), to->add_values());
  }
}

}  // namespace

void ToProto(adapters::Value value, v1::Value* out) { std::visit(ValueWriter{out}, value); }

void ToProto(adapters::Column column, v1::Column* out) {
  out->set_name(std::move(column.name));
  out->set_type(std::move(column.type));
}

void ToProto(adapters::ResultSet result, v1::ResultSet* out) { MoveRows(result, out); }

void ToProto(adapters::ResultSet result, v1::StatementResult* out) {
  MoveRows(result, out);
  out->set_rows_affected(result.rows_affected);
  for (adapters::ResultSet& more : result.more_results) MoveRows(more, out->add_more_results());
}

}  // namespace assent::agent
