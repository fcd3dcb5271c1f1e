// Deletes rows from a table in which open and prepared branches have locked other rows.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

inline constexpr size_t kRowsDeletedAtOnce = 500;

// `key` is the primary key, with the collation ascii_bin. Pass only values that exist, and at most
// kRowsDeletedAtOnce: deleting a missing row would lock its gap and block inserts there.
std::optional<SqlError> DeleteRows(Connection& connection, const std::string& table,
                                   const std::string& key, const std::vector<std::string>& values);

}  // namespace assent::adapters::mysql
