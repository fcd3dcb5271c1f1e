// Values in and out, as the client library has them.
#pragma once

#include <mysql.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// A type of MySQL 9 that the library does not know.
inline constexpr auto kVector = static_cast<enum_field_types>(242);

// What a result says of its columns. Outlives the library's own description.
struct ResultColumn {
  enum_field_types type = MYSQL_TYPE_NULL;
  bool is_unsigned = false;
  bool holds_bytes = false;
  unsigned decimals = 0;
};
std::vector<ResultColumn> FormOf(const MYSQL_FIELD* fields, size_t count);
std::vector<Column> ColumnsOf(const MYSQL_FIELD* fields, size_t count);

// One value of a row of a prepared statement; *at moves behind it. Nothing is rounded: both ways of
// reading give what the table holds, and what can be written back.
Value ReadBinary(const ResultColumn& column, const unsigned char** at);
void SkipBinary(const ResultColumn& column, const unsigned char** at);
// One value of a row of text. The server has rounded a FLOAT to 6 digits here.
Value ReadText(const ResultColumn& column, std::string_view text);

// The parameters of a statement as the library wants them: refers to both arguments. The error
// names a decimal that the servers can't hold.
class Binding {
 public:
  static std::variant<Binding, std::string> Make(const std::string& sql,
                                                 const std::vector<Value>& parameters);
  MYSQL_BIND* data() { return binds_.data(); }
  size_t size() const { return binds_.size(); }
  // Of all values.
  size_t bytes() const { return bytes_; }
  // One byte for the type of each.
  const std::string& types() const { return types_; }

 private:
  void Add(enum_field_types type, const void* value, size_t size);

  std::vector<MYSQL_BIND> binds_;
  std::vector<std::string> decimals_;  // Those that are not bound as they were given.
  std::string types_;
  size_t bytes_ = 0;
};

}  // namespace assent::adapters::mysql
