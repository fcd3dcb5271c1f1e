#include "adapters/mysql/sql/typed_sql.h"

#include <mysql.h>

#include "adapters/mysql/sql/lexer.h"

namespace assent::adapters::mysql {
namespace {

// CAST would change the coercibility of bytes and the scale of a decimal. REPLACE of an empty
// string replaces nothing, but makes the result binary and reserves four bytes for each character;
// CONCAT reserves one, and UNHEX(HEX(?)) is NULL above half of max_allowed_packet.
std::string_view TypedPlaceholder(char type) {
  switch (static_cast<unsigned char>(type)) {
    case MYSQL_TYPE_BLOB:
      return "(REPLACE(?,X'',X'00000000'))";
    case MYSQL_TYPE_DOUBLE:
      return "(?*1e0)";
    case MYSQL_TYPE_NEWDECIMAL:
      return "(?+0.)";
    default:
      return "?";
  }
}

// With NO_BACKSLASH_ESCAPES or ANSI_QUOTES such a literal ends earlier.
bool HasEscapedQuote(const Token& token) {
  if (token.kind != Token::Kind::kText) return false;
  const std::string escaped = {'\\', token.text.front()};
  return token.text.substr(0, token.text.size() - 1).find(escaped) != std::string_view::npos;
}

// The grammar allows no expression after these words.
bool StartsRowLimit(const Token& token) {
  return token.IsWord("LIMIT") || token.IsWord("OFFSET") || token.IsWord("FIRST") ||
         token.IsWord("NEXT") || token.IsWord("EXAMINED");
}

}  // namespace

std::string TypedSql(std::string_view sql, std::string_view types) {
  Lexer lexer(sql);
  const Token verb = lexer.Next();
  if (!verb.IsWord("INSERT") && !verb.IsWord("UPDATE") && !verb.IsWord("DELETE") &&
      !verb.IsWord("REPLACE")) {
    return std::string(sql);
  }
  std::string typed;
  size_t copied = 0;
  size_t placeholders = 0;
  bool in_limit = false;
  bool in_returning = false;  // Its expressions name the result's columns.
  Token previous;
  for (Token token = lexer.Next(); token.kind != Token::Kind::kEnd; token = lexer.Next()) {
    if (HasEscapedQuote(token)) return std::string(sql);
    if (token.kind == Token::Kind::kPlaceholder) {
      if (placeholders < types.size() && !in_limit && !in_returning) {
        const size_t end = sql.size() - lexer.rest().size();
        typed.append(sql.substr(copied, end - 1 - copied));
        typed.append(TypedPlaceholder(types[placeholders]));
        copied = end;
      }
      ++placeholders;
    } else if (token.Is(",")) {
      in_limit = in_limit && previous.kind != Token::Kind::kWord;  // Else that word was a column.
    } else if (token.kind != Token::Kind::kNumber) {
      in_limit = StartsRowLimit(token);
      in_returning = in_returning || (token.IsWord("RETURNING") && !previous.Is("."));
    }
    previous = token;
  }
  if (placeholders != types.size()) return std::string(sql);
  return typed.append(sql.substr(copied));
}

}  // namespace assent::adapters::mysql
