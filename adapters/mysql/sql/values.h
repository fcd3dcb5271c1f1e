// Converts values to and from the client library's representation.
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

// A result column's metadata. Outlives the library's own description.
struct ResultColumn {
  enum_field_types type = MYSQL_TYPE_NULL;
  bool is_unsigned = false;
  bool holds_bytes = false;
  unsigned decimals = 0;
};
std::vector<ResultColumn> FormOf(const MYSQL_FIELD* fields, size_t count);
std::vector<Column> ColumnsOf(const MYSQL_FIELD* fields, size_t count);

// Reads one value from a row of a prepared statement, and advances *at past it. Nothing is rounded:
// the value is the stored one, and can be written back.
Value ReadBinary(const ResultColumn& column, const unsigned char** at);
void SkipBinary(const ResultColumn& column, const unsigned char** at);
// Reads one value from a text row, in which the server has rounded a FLOAT to 6 digits.
Value ReadText(const ResultColumn& column, std::string_view text);

// A statement's parameters in the library's format. It refers to both arguments of Make, whose
// error names a decimal that the servers can't represent.
class Binding {
 public:
  static std::variant<Binding, std::string> Make(const std::string& sql,
                                                 const std::vector<Value>& parameters);
  MYSQL_BIND* data() { return binds_.data(); }
  size_t size() const { return binds_.size(); }
  // The total size of the values.
  size_t bytes() const { return bytes_; }
  // One type byte for each parameter.
  const std::string& types() const { return types_; }

 private:
  void Add(enum_field_types type, const void* value, size_t size);

  std::vector<MYSQL_BIND> binds_;
  std::vector<std::string> decimals_;  // Decimals that were rewritten for binding.
  std::string types_;
  size_t bytes_ = 0;
};

}  // namespace assent::adapters::mysql
