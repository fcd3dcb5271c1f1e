// Statements that stay prepared on MariaDB between the branches of a session: preparing one again
// costs a round trip, and as much server work as running it.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

struct st_mysql_stmt;  // MYSQL_STMT

namespace assent::adapters::mysql {

struct CloseStatement {
  void operator()(st_mysql_stmt* statement) const;
};
using PreparedStatement = std::unique_ptr<st_mysql_stmt, CloseStatement>;

// Belongs to one connection, and must not outlive it. Not thread-safe.
class StatementCache {
 public:
  // The server counts all sessions' statements against max_prepared_stmt_count (16382).
  static constexpr size_t kCountMax = 32;
  static constexpr size_t kKeyBytesMax = 4096;

  // Removes and returns the statement, so that one that fails is not kept. Null if it is not
  // cached.
  PreparedStatement Take(const std::string& key);
  // Inserts the statement as the most recently used, and evicts the least recently used. One that
  // may never recur, because its values are literals, is first in line for eviction until it does.
  // Keys above kKeyBytesMax are not cached.
  void Keep(std::string key, PreparedStatement statement, bool may_not_recur);
  void Clear() { entries_.clear(); }
  // Reserves `count` of kCountMax for statements that are prepared outside the cache.
  void SetAside(size_t count);

 private:
  using Entry = std::pair<std::string, PreparedStatement>;
  std::vector<Entry> entries_;  // Most recently used last.
  size_t room_ = kCountMax;
};

}  // namespace assent::adapters::mysql
