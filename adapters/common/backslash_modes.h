// Screens SQL without knowing whether the session treats a backslash in a string as an escape.
#pragma once

#include <string_view>

namespace assent::adapters {

// The result of scanning a statement in one mode.
struct SqlScan {
  std::string_view refusal;  // A static text, or empty.
  bool malformed = false;    // An unterminated string, or a backslash outside of strings.
};

// Calls scan(backslash_escapes) for both modes. If the statement is malformed in only one, the
// server can run it only in the other. Otherwise a refusal in either mode counts.
template <typename Scan>
std::string_view RefusalInEitherMode(std::string_view sql, Scan scan) {
  const SqlScan escaped = scan(true);
  if (sql.find('\\') == std::string_view::npos) return escaped.refusal;
  const SqlScan literal = scan(false);
  if (escaped.malformed != literal.malformed)
    return escaped.malformed ? literal.refusal : escaped.refusal;
  return escaped.refusal.empty() ? literal.refusal : escaped.refusal;
}

}  // namespace assent::adapters
