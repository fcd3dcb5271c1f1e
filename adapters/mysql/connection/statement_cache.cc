#include "adapters/mysql/connection/statement_cache.h"

#include <mysql.h>

#include <algorithm>

namespace assent::adapters::mysql {

void CloseStatement::operator()(st_mysql_stmt* statement) const { mysql_stmt_close(statement); }

PreparedStatement StatementCache::Take(const std::string& key) {
  auto it = std::find_if(entries_.rbegin(), entries_.rend(),
                         [&](const Entry& entry) { return entry.first == key; });
  if (it == entries_.rend()) return nullptr;
  PreparedStatement statement = std::move(it->second);
  entries_.erase(std::next(it).base());
  return statement;
}

void StatementCache::Keep(std::string key, PreparedStatement statement, bool may_not_recur) {
  if (key.size() > kKeyBytesMax) return;
  if (entries_.size() == room_) entries_.erase(entries_.begin());
  entries_.emplace(may_not_recur ? entries_.begin() : entries_.end(), std::move(key),
                   std::move(statement));
}

void StatementCache::SetAside(size_t count) {
  room_ = kCountMax - count;
  while (entries_.size() > room_) entries_.erase(entries_.begin());
}

}  // namespace assent::adapters::mysql
