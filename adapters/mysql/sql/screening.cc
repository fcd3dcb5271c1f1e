#include "adapters/mysql/sql/screening.h"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <utility>
#include <vector>

#include "adapters/common/backslash_modes.h"
#include "adapters/common/text.h"
#include "adapters/mysql/sql/lexer.h"

namespace assent::adapters::mysql {
namespace {

constexpr size_t kWordsMax = 5;  // The most that the rules below examine.

// In upper case; each punctuation token counts as a word.
std::vector<std::string> FirstWords(std::string_view sql, size_t count) {
  std::vector<std::string> words;
  Lexer lexer(sql);
  while (words.size() < count) words.push_back(UpperCase(lexer.Next().text));
  return words;
}

Refusal TransactionControlRefusal(const std::string& what) {
  return {.why = what +
                 " would end or nest the transaction; commit and roll back through the "
                 "coordinator, and keep such statements out of distributed transactions"};
}

Refusal GlobalEffectRefusal(const std::string& what) {
  return {.why = what +
                 " changes global server state and can't be rolled back; run it outside of "
                 "distributed transactions"};
}

// Screens the target of one assignment of SET. `word` is its first word, and `lexer` is positioned
// after that.
std::optional<Refusal> ScreenAssignment(std::string word, Lexer* lexer) {
  auto next = [lexer] { return UpperCase(lexer->Next().text); };
  if (word == "@") {
    if (next() != "@") return std::nullopt;  // A user variable.
    word = next();
    if (IsOneOf(word, {"GLOBAL", "SESSION", "LOCAL", "PERSIST", "PERSIST_ONLY"})) {
      if (lexer->rest().starts_with('.')) (void)next();
    }
  }
  if (IsOneOf(word, {"GLOBAL", "PERSIST", "PERSIST_ONLY"}))
    return GlobalEffectRefusal("SET " + word);
  if (IsOneOf(word, {"SESSION", "LOCAL"})) word = next();
  if (word == "AUTOCOMMIT" || word == "`AUTOCOMMIT`")
    return TransactionControlRefusal("SET autocommit");
  return std::nullopt;
}

// Screens every assignment, not only the first.
std::optional<Refusal> ScreenSet(std::string_view sql) {
  Lexer lexer(sql);
  (void)lexer.Next();  // SET
  std::string word = UpperCase(lexer.Next().text);
  if (word == "PASSWORD") return TransactionControlRefusal("SET PASSWORD");
  if (word == "DEFAULT") return TransactionControlRefusal("SET DEFAULT ROLE");
  const bool for_one_statement = word == "STATEMENT";
  if (for_one_statement) word = UpperCase(lexer.Next().text);
  if (auto refusal = ScreenAssignment(std::move(word), &lexer)) return refusal;
  int depth = 0;
  for (Token token = lexer.Next(); token.kind != Token::Kind::kEnd; token = lexer.Next()) {
    if (token.Is("(")) ++depth;
    if (token.Is(")")) --depth;
    if (depth > 0) continue;
    if (for_one_statement && token.IsWord("FOR")) return Screen(lexer.rest());
    if (!token.Is(",")) continue;
    if (auto refusal = ScreenAssignment(UpperCase(lexer.Next().text), &lexer)) return refusal;
  }
  return std::nullopt;
}

// Refuses the statement if `matches` returns true for one of its tokens. Each backslash mode gets a
// fresh copy of `matches`.
template <typename Matches>
std::optional<Refusal> ScreenTokens(std::string_view sql, std::string_view why, Matches matches) {
  const auto scan_in = [&](bool backslash_escapes) {
    SqlScan scan;
    Matches matches_next = matches;
    Lexer lexer(sql, backslash_escapes);
    for (Token token = lexer.Next(); token.kind != Token::Kind::kEnd; token = lexer.Next()) {
      if (matches_next(token)) scan.refusal = why;
      // MariaDB reads \N as NULL.
      if (token.unterminated || (token.Is("\\") && !lexer.rest().starts_with('N')))
        scan.malformed = true;
    }
    return scan;
  };
  if (RefusalInEitherMode(sql, scan_in).empty()) return std::nullopt;
  return Refusal{.why = std::string(why)};
}

}  // namespace

std::string FirstWord(std::string_view sql) { return FirstWords(sql, 1)[0]; }

bool Mentions(std::string_view sql, std::string_view word) {
  return std::search(sql.begin(), sql.end(), word.begin(), word.end(),
                     [](unsigned char a, char b) { return std::tolower(a) == b; }) != sql.end();
}

std::optional<Refusal> Screen(std::string_view sql) {
  std::vector<std::string> w = FirstWords(sql, kWordsMax);
  const std::string& first = w[0];
  if (first.empty()) return Refusal{.why = "the statement is empty"};

  // BEGIN ... also opens MariaDB's compound statements; none of them is needed inside a branch.
  if (IsOneOf(first, {"BEGIN", "COMMIT", "START", "XA", "LOCK", "UNLOCK"}))
    return TransactionControlRefusal(first);
  if (first == "ROLLBACK") {
    size_t to = w[1] == "WORK" ? 2 : 1;
    if (w[to] != "TO") return TransactionControlRefusal(first);
    return std::nullopt;
  }
  if (IsOneOf(first, {"PREPARE", "EXECUTE", "DEALLOCATE"})) {
    return Refusal{.why = first +
                          " hides the statement from the agent; send the statement itself, with "
                          "its values as parameters"};
  }
  if (first == "SET") return ScreenSet(sql);
  if (first == "HANDLER") {
    return Refusal{.why = "HANDLER bypasses transaction isolation; use SELECT"};
  }

  // Implicit commits.
  if (first == "CREATE" || first == "DROP") {
    size_t at = w[1] == "OR" ? 3 : 1;  // OR REPLACE
    if (w[at] == "TEMPORARY") {
      return Refusal{.cause = Cause::kNotPreparable,
                     .why = first +
                            " TEMPORARY: a branch with temporary tables can't be prepared on every "
                            "database; use an ordinary table or a subquery"};
    }
    return TransactionControlRefusal(first + " " + w[1]);
  }
  if (IsOneOf(first, {"ALTER", "TRUNCATE", "RENAME", "GRANT", "REVOKE", "INSTALL", "UNINSTALL",
                      "OPTIMIZE", "REPAIR", "CACHE", "IMPORT", "RESET", "FLUSH", "CHANGE"})) {
    return TransactionControlRefusal(first);
  }
  if (first == "ANALYZE" && IsOneOf(w[1], {"TABLE", "LOCAL", "NO_WRITE_TO_BINLOG"})) {
    return TransactionControlRefusal(first + " TABLE");
  }
  if (first == "CHECK" && IsOneOf(w[1], {"TABLE", "VIEW"}))
    return TransactionControlRefusal(first + " " + w[1]);
  if (first == "LOAD" && w[1] == "INDEX") return TransactionControlRefusal("LOAD INDEX");
  return std::nullopt;
}

std::optional<Refusal> ScreenReader(std::string_view sql) {
  if (auto refusal = Screen(sql)) return refusal;
  Lexer lexer(sql);
  const std::string verb = UpperCase(lexer.Next().text);
  const std::string_view start = sql.substr(0, sql.size() - lexer.rest().size());
  // The server's version decides whether such a comment is part of the statement.
  if (Mentions(start, "/*!") || Mentions(start, "/*m!"))
    return Refusal{.why = "a query must not begin with an executable comment; remove the comment"};
  if (IsOneOf(verb, {"SELECT", "WITH", "VALUES", "TABLE", "(", "SHOW", "EXPLAIN", "DESCRIBE",
                     "DESC", "SAVEPOINT", "RELEASE", "ROLLBACK"}))
    return std::nullopt;
  return Refusal{
      .why =
          "not a query: only SELECT, WITH, VALUES, TABLE, SHOW, EXPLAIN and DESCRIBE are allowed"};
}

std::optional<Refusal> ScreenSnapshot(std::string_view sql) {
  const auto locks = [last = Token()](const Token& token) mutable {
    const Token before = std::exchange(last, token);
    return (before.IsWord("FOR") && (token.IsWord("SHARE") || token.IsWord("UPDATE"))) ||
           (before.IsWord("LOCK") && token.IsWord("IN"));
  };
  constexpr std::string_view kWhy =
      "a locking read would bypass the snapshot: remove the locking clause";
  if (auto refusal = ScreenTokens(sql, kWhy, locks)) return refusal;
  return ScreenReader(sql);
}

std::optional<Refusal> ScreenFullText(std::string_view sql) {
  constexpr std::string_view kWhy =
      "a full-text search is not isolated: search outside this transaction, "
      "then read the rows by key";
  return ScreenTokens(sql, kWhy, [match = false](const Token& token) mutable {
    match = match || token.IsWord("MATCH");
    return match && token.IsWord("AGAINST");
  });
}

}  // namespace assent::adapters::mysql
