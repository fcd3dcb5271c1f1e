#include "adapters/postgres/branch/read_only.h"

#include <algorithm>

#include "adapters/common/text.h"

namespace assent::adapters::postgres {
namespace {

// More names than this, as in a long string literal, are not looked up.
constexpr size_t kNamesMax = 500;

// A literal of type name[].
std::string ArrayOf(const std::set<std::string>& names) {
  std::string array;
  for (const std::string& name : names) {
    array += array.empty() ? "\"" : ",\"";
    for (char c : name) {
      // Once for the literal, and once for the array.
      if (c == '\\') array += "\\\\\\";
      if (c == '\'') array += '\'';
      array += c;
    }
    array += '"';
  }
  return "E'{" + array + "}'::name[]";
}

}  // namespace

std::set<std::string> NamesIn(std::string_view sql) {
  std::set<std::string> names;
  for (size_t at = 0; at < sql.size();) {
    size_t end = at;
    while (end < sql.size() && IsNameByte(sql[end])) ++end;
    if (end > at && !IsDigit(sql[at])) {
      names.insert(AsciiLowercase(sql.substr(at, end - at)));
    }
    at = std::max(end, at + 1);
  }
  // Any quote may open a name, so take the text between every two successive quotes.
  for (size_t open = sql.find('"'); open != sql.npos;) {
    const size_t close = sql.find('"', open + 1);
    if (close == sql.npos) break;
    if (close > open + 1) names.emplace(sql.substr(open + 1, close - open - 1));
    open = close;
  }
  return names;
}

std::string AskForChanges(const std::string& statements) {
  std::set<std::string> names;
  if (statements.size() <= kTextsMax) names = NamesIn(statements);
  const std::string question =
      "SELECT pg_catalog.pg_current_xact_id_if_assigned() IS NULL"
      " AND pg_catalog.current_setting('trace_notify') = 'on'"
      " AND pg_catalog.current_setting('client_min_messages') = 'debug1'"
      " AND NOT EXISTS (SELECT FROM pg_catalog.pg_foreign_table), ";
  // Always check the locks for statements that themselves lock tables or hold cursors, or that run
  // dynamic SQL; and if names may have been missed, because of their number or their quoting.
  if (names.contains("lock") || names.contains("do") || names.contains("hold") ||
      statements.size() > kTextsMax || names.size() > kNamesMax ||
      statements.find("\"\"") != std::string::npos || statements.find("&\"") != std::string::npos) {
    return question + "true";
  }
  const std::string array = ArrayOf(names);
  // User objects are those created after initdb (OID 16384 and above).
  std::string hidden =
      "EXISTS (SELECT FROM pg_catalog.pg_class WHERE relkind = 'v' AND oid >= 16384"
      " AND relname = ANY (" +
      array + ")) OR EXISTS (SELECT FROM pg_catalog.pg_proc WHERE proname = ANY (" + array +
      ") AND (oid >= 16384 OR proname LIKE '%advisory%' OR proname LIKE 'query_to_xml%'))";
  for (const char* change : {"insert", "update", "delete", "merge"}) {
    if (!names.contains(change)) continue;
    // Statement-level triggers fire even if no row is changed. BEFORE INSERT row triggers also fire
    // if ON CONFLICT or the trigger itself skips the row.
    hidden +=
        " OR EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgtype & 1 = 0 OR tgtype & 6 = 6)";
    break;
  }
  return question + hidden;
}

}  // namespace assent::adapters::postgres
