// Notices changes of the columns that PL/pgSQL functions name with %TYPE or %ROWTYPE. A session
// compiles a function once, and keeps those types through ALTER TABLE, a change of search_path and
// DISCARD ALL. Values are then silently converted to the wrong type.
#pragma once

#include <optional>
#include <string>

#include "adapters/postgres/connection/connection.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace assent::adapters::postgres {

// Shared by the sessions of a server. Thread-safe.
class ColumnWatch {
 public:
  // A digest of those columns; empty if there are none. Returns nullopt if compiled functions can't
  // be trusted: the query fails, a column has different types in different schemas, or there are so
  // many that a new connection is cheaper. Also discards the session's plans, in which functions
  // keep constants and the types of record fields.
  std::optional<std::string> Read(Connection& connection) EXCLUDES(mutex_);
  // The digest that was read last.
  std::optional<std::string> last() const EXCLUDES(mutex_);

 private:
  struct Known {
    std::string functions;  // A digest of all PL/pgSQL functions,
    std::string tables;     // and the names of the tables that they refer to, as SQL.
    std::optional<std::string> columns;
    MonotonicTime too_many_until{};
  };
  static bool Refresh(Connection& connection, Known* known);

  mutable Mutex mutex_;
  Known known_ GUARDED_BY(mutex_);
};

}  // namespace assent::adapters::postgres
