#include "adapters/postgres/branch/column_watch.h"

#include <chrono>
#include <cstdint>
#include <utility>

namespace assent::adapters::postgres {
namespace {

constexpr uint64_t kCatalogRowsMax = 10'000;
constexpr std::chrono::minutes kTooManyFor{1};

// OIDs from 16384 on belong to user objects. Any change of a catalog row gives it a new xmin.
constexpr char kFromFunctions[] =
    " FROM pg_catalog.pg_proc WHERE oid >= 16384"
    " AND prolang = (SELECT oid FROM pg_catalog.pg_language WHERE lanname = 'plpgsql')";
constexpr char kCountAndSum[] = "SELECT pg_catalog.count(*), pg_catalog.sum(xmin::text::int8)";

std::string AskForTables() {
  return std::string(
             "SELECT pg_catalog.quote_literal(pg_catalog.array_agg(DISTINCT"
             " COALESCE(m[1], pg_catalog.lower(m[2])))) FROM (SELECT pg_catalog.regexp_matches("
             R"sql(prosrc, $re$(?:"([^"]+)"|([\w$]+))\s*)sql"
             R"((?:\.\s*(?:"[^"]+"|[\w$]+)\s*%\s*type|%\s*rowtype)$re$, 'gi') m)") +
         kFromFunctions + R"( AND prosrc ~* $re$%\s*(row)?type$re$) found)";
}

std::string AskForColumns(const std::string& tables) {
  return "SELECT pg_catalog.count(*), pg_catalog.sum(a.xmin::text::int8),"
         " pg_catalog.count(DISTINCT (relname, attname)) ="
         " pg_catalog.count(DISTINCT (relname, attname, atttypid, atttypmod, attcollation))"
         " FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute a ON attrelid = c.oid"
         " WHERE attnum > 0 AND relpersistence <> 't' AND relname = ANY (" +
         tables + "::name[])";
}

}  // namespace

std::optional<std::string> ColumnWatch::last() const {
  MutexLock lock(mutex_);
  return known_.columns;
}

bool ColumnWatch::Refresh(Connection& connection, Known* known) {
  const auto ask = [&connection](const std::string& sql) -> std::optional<PgResult> {
    // A default of SERIALIZABLE DEFERRABLE could make the query wait.
    auto answer = connection.Run("SET TRANSACTION ISOLATION LEVEL READ COMMITTED; " + sql);
    auto* result = std::get_if<PgResult>(&answer);
    return result == nullptr ? std::nullopt : std::optional(std::move(*result));
  };
  const auto functions = ask(std::string("DISCARD PLANS; ") + kCountAndSum + kFromFunctions);
  if (!functions) return false;
  if (functions->Text(0, 1) != known->functions) {
    const auto tables = ask(AskForTables());
    if (!tables) return false;
    known->functions = functions->Text(0, 1);
    known->tables = tables->Text(0, 0);
  }
  uint64_t rows = functions->Number(0, 0);
  known->columns = "";
  if (!known->tables.empty()) {
    const auto columns = ask(AskForColumns(known->tables));
    if (!columns) return false;
    rows += columns->Number(0, 0);
    known->columns = columns->Text(0, 1);
    if (!columns->IsTrue(0, 2)) known->columns.reset();
  }
  if (rows > kCatalogRowsMax) {
    known->columns.reset();
    known->too_many_until = std::chrono::steady_clock::now() + kTooManyFor;
  }
  return true;
}

std::optional<std::string> ColumnWatch::Read(Connection& connection) {
  Known known;
  {
    MutexLock lock(mutex_);
    if (std::chrono::steady_clock::now() < known_.too_many_until) return std::nullopt;
    known = known_;
  }
  if (!Refresh(connection, &known)) return std::nullopt;
  MutexLock lock(mutex_);
  known_ = std::move(known);
  return known_.columns;
}

}  // namespace assent::adapters::postgres
