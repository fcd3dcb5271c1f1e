// Runs the store's SQL (dialect.h) on one session, and converts values.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/status.h"
#include "outbox/core/message.h"
#include "outbox/store/dialect.h"

namespace assent::outbox {

using Values = std::vector<adapters::Value>;

class SqlRunner {
 public:
  SqlRunner(const Dialect& dialect, std::unique_ptr<adapters::SqlSession> session)
      : dialect_(dialect), session_(std::move(session)) {}

  const Dialect& dialect() const { return dialect_; }
  adapters::Statement Translate(std::string_view sql, const Values& parameters) const;

  // `what` names the operation in errors: PERMISSION_DENIED, FAILED_PRECONDITION if the schema is
  // missing, otherwise UNAVAILABLE.
  Result<std::vector<Values>> Query(std::string_view what, std::string_view sql,
                                    const Values& parameters = {});
  // Returns the number of rows that the statement has matched.
  Result<int64_t> Change(std::string_view what, std::string_view sql,
                         const Values& parameters = {});
  Result<bool> HasColumn(std::string_view table, std::string_view column);
  // Whether the tables are too new for a relay of 0.4.0. After an upgrade, the statements of an
  // earlier session fail.
  Result<bool> Upgraded();

 private:
  Result<adapters::ResultSet> Run(std::string_view what, std::string_view sql,
                                  const Values& parameters);
  void Expand(std::string_view sql, const Values& parameters, adapters::Statement& into) const;

  const Dialect& dialect_;
  const std::unique_ptr<adapters::SqlSession> session_;
  bool set_up_ = false;
  std::optional<bool> upgraded_;
};

// Text or bytes; empty for NULL.
std::string TakeString(adapters::Value& value);
// An integer or a boolean; 0 for NULL.
int64_t IntegerOf(const adapters::Value& value);
inline bool IsNull(const adapters::Value& value) {
  return std::holds_alternative<std::monostate>(value);
}

// A list is one JSON parameter, so that the SQL does not depend on its length.
std::string RowList(const std::vector<LaneRow>& rows);  // [{"seq": 1, "id": "...", "lane": HEX}]
std::string StringList(const std::vector<std::string>& strings);

// Adds the lanes to `parameters`, and returns their placeholders in parentheses.
std::string BindLanes(const std::vector<std::string>& lanes, Values& parameters);

}  // namespace assent::outbox
