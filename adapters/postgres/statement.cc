#include "adapters/postgres/statement.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "adapters/common/text.h"

namespace assent::adapters::postgres {
namespace {

// Position of the first character that is no blank, comment, ';' or '('.
size_t SkipToWord(std::string_view sql, size_t at) {
  while (at < sql.size()) {
    char c = sql[at];
    if (std::isspace(static_cast<unsigned char>(c)) != 0 || c == ';' || c == '(') {
      ++at;
    } else if (sql.substr(at, 2) == "--") {
      at = std::min(sql.find_first_of("\r\n", at), sql.size());
    } else if (sql.substr(at, 2) == "/*") {
      // Comments nest in PostgreSQL.
      int depth = 0;
      do {
        if (sql.substr(at, 2) == "/*") {
          ++depth;
          at += 2;
        } else if (sql.substr(at, 2) == "*/") {
          --depth;
          at += 2;
        } else {
          ++at;
        }
      } while (depth > 0 && at < sql.size());
    } else {
      break;
    }
  }
  return at;
}

bool IsWordByte(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

// Whether `word` stands anywhere in `text`, be it in a string.
bool HasWord(std::string_view text, std::string_view word) {
  for (size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) {
    const size_t end = at + word.size();
    const bool begins = at == 0 || !IsWordByte(text[at - 1]);
    if (begins && (end == text.size() || !IsWordByte(text[end]))) return true;
  }
  return false;
}

// The position after the string or identifier whose opening quote is at `at`.
size_t SkipQuoted(std::string_view sql, size_t at, bool backslashes) {
  const char quote = sql[at];
  while (++at < sql.size()) {
    if (backslashes && sql[at] == '\\') {
      ++at;
    } else if (sql[at] == quote && (++at == sql.size() || sql[at] != quote)) {
      return at;
    }
  }
  return sql.size();
}

// The same for a '$', which may also begin a parameter or continue an identifier.
size_t SkipDollarQuoted(std::string_view sql, size_t at) {
  size_t end = at + 1;
  while (end < sql.size() && IsWordByte(sql[end])) ++end;
  if (end == sql.size() || sql[end] != '$' || (at > 0 && IsWordByte(sql[at - 1]))) return end;
  const std::string_view tag = sql.substr(at, end + 1 - at);
  const size_t close = sql.find(tag, end + 1);
  return close == sql.npos ? sql.size() : close + tag.size();
}

}  // namespace

std::string FirstWord(std::string_view sql) {
  auto words = LeadingWords(sql, 1);
  return words.empty() ? "" : words[0];
}

std::vector<std::string> LeadingWords(std::string_view sql, size_t count) {
  std::vector<std::string> words;
  size_t at = 0;
  while (words.size() < count) {
    at = SkipToWord(sql, at);
    std::string word;
    while (at < sql.size() && IsWordByte(sql[at])) {
      word += static_cast<char>(std::toupper(static_cast<unsigned char>(sql[at++])));
    }
    if (word.empty()) break;
    words.push_back(word);
  }
  return words;
}

std::string WhyRefused(std::string_view sql) {
  std::vector<std::string> words = LeadingWords(sql, 3);
  words.resize(3);
  const std::string& first = words[0];
  if (first == "ROLLBACK") {
    bool noise = words[1] == "WORK" || words[1] == "TRANSACTION";
    if (words[noise ? 2 : 1] == "TO") return "";
  }
  if (first == "BEGIN" || first == "START" || first == "COMMIT" || first == "END" ||
      first == "ABORT" || first == "ROLLBACK" ||
      (first == "PREPARE" && words[1] == "TRANSACTION")) {
    return first +
           " is not allowed in a branch: end the global transaction with Commit or Rollback";
  }
  if (first == "COPY") return "COPY is not supported: use INSERT";
  return "";
}

std::string WhyNotSerializable(std::string_view sql) {
  const bool block = FirstWord(sql) == "DO";  // Its dollar-quoted text is code.
  bool on_conflict = false;
  std::string before;
  for (size_t at = SkipToWord(sql, 0); at < sql.size(); at = SkipToWord(sql, at)) {
    const size_t begin = at;
    while (at < sql.size() && IsWordByte(sql[at])) ++at;
    std::string word = AsciiLowercase(sql.substr(begin, at - begin));
    if (word.empty() && sql[at] == '$' && !block) {
      at = SkipDollarQuoted(sql, at);
    } else if (word.empty()) {
      const bool quoted = sql[at] == '\'' || sql[at] == '"';
      at = quoted ? SkipQuoted(sql, at, before == "e" && sql[at] == '\'') : at + 1;
    }
    on_conflict = on_conflict || (before == "on" && word == "conflict");
    if (on_conflict && before == "do" && word == "nothing") {
      return "ON CONFLICT DO NOTHING is not serializable, because it does not lock the existing "
             "row: "
             "use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key WHERE false";
    }
    const bool called = sql.substr(at, SkipToWord(sql, at) - at).find('(') != sql.npos;
    if (called && (word == "lo_get" || word == "lo_open" || word == "lo_export"))
      return "reading a large object is not serializable: use a bytea column, or a snapshot";
    before = std::move(word);
  }
  return "";
}

bool MayScanTidRange(std::string_view sql) {
  const std::string text = AsciiLowercase(sql);
  return HasWord(text, "ctid") &&
         (text.find_first_of("<>") != text.npos || HasWord(text, "between"));
}

bool IsRead(std::string_view sql) {
  std::string word = FirstWord(sql);
  return word == "SELECT" || word == "VALUES" || word == "TABLE" || word == "SHOW" ||
         word == "FETCH" || word == "EXPLAIN" || word == "MOVE";
}

bool OnlyChanges(std::string_view sql) {
  const std::string word = FirstWord(sql);
  if (word != "INSERT" && word != "UPDATE" && word != "DELETE" && word != "MERGE") return false;
  return !HasWord(AsciiLowercase(sql), "returning");
}

CursorFit FitForCursor(std::string_view sql) {
  const size_t begin = SkipToWord(sql, 0);
  // A ';' before it, or in a comment before it: rare enough not to look closer.
  if (sql.substr(0, begin).find(';') != sql.npos) return CursorFit::kNo;
  const std::string word = FirstWord(sql);
  if (word == "VALUES" || word == "TABLE") return CursorFit::kYes;
  if (word != "SELECT" && word != "WITH") return CursorFit::kNo;
  const std::string text = AsciiLowercase(sql);
  // SELECT INTO makes a table.
  if (HasWord(text, "into")) return CursorFit::kPerhaps;
  // FOR UPDATE is no change, so only WITH is suspected.
  for (std::string_view change : {"insert", "update", "delete", "merge"}) {
    if (word == "WITH" && HasWord(text, change)) return CursorFit::kPerhaps;
  }
  return CursorFit::kYes;
}

}  // namespace assent::adapters::postgres
