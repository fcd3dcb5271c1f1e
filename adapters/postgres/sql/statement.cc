#include "adapters/postgres/sql/statement.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "adapters/common/backslash_modes.h"
#include "adapters/common/text.h"

namespace assent::adapters::postgres {
namespace {

// The position of the first character that is not white space, a comment, ';' or '('.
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

// Whether `word` occurs anywhere in `text`, even inside a string.
bool HasWord(std::string_view text, std::string_view word) {
  for (size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) {
    const size_t end = at + word.size();
    const bool begins = at == 0 || !IsWordByte(text[at - 1]);
    if (begins && (end == text.size() || !IsWordByte(text[end]))) return true;
  }
  return false;
}

struct SqlToken {
  enum class Kind { kWord, kString, kDollarString, kOther, kMalformed };
  Kind kind = Kind::kOther;
  std::string text;  // A word in lower case, or the value of a string.
  size_t end = 0;
};

// The string or identifier whose opening quote is at `at`. Numeric escapes are not decoded.
SqlToken QuotedToken(std::string_view sql, size_t at, bool backslashes) {
  const char quote = sql[at];
  std::string text;
  while (++at < sql.size()) {
    if (backslashes && sql[at] == '\\' && at + 1 < sql.size()) {
      const size_t control = std::string_view("nrtf").find(sql[++at]);
      text += control == sql.npos ? sql[at] : "\n\r\t\f"[control];
    } else if (sql[at] != quote || (++at < sql.size() && sql[at] == quote)) {
      text += sql[at];
    } else if (quote == '"') {
      return {SqlToken::Kind::kWord, std::move(text), at};
    } else {
      // A string continues if a line break separates it from the next one.
      const size_t next = std::min(sql.find_first_not_of(" \t\r\n", at), sql.size());
      const bool line_break = sql.substr(at, next - at).find_first_of("\r\n") != sql.npos;
      if (!line_break || !sql.substr(next).starts_with(quote))
        return {SqlToken::Kind::kString, std::move(text), at};
      at = next;
    }
  }
  return {SqlToken::Kind::kMalformed, "", sql.size()};
}

// The dollar-quoted string or the parameter at `at`.
SqlToken DollarToken(std::string_view sql, size_t at) {
  size_t end = at + 1;
  while (end < sql.size() && sql[end] != '$' && IsNameByte(sql[end])) ++end;
  if (end == sql.size() || sql[end] != '$') return {SqlToken::Kind::kOther, "", end};
  const std::string_view tag = sql.substr(at, ++end - at);
  const size_t close = sql.find(tag, end);
  if (close == sql.npos) return {SqlToken::Kind::kMalformed, "", sql.size()};
  return {SqlToken::Kind::kDollarString, std::string(sql.substr(end, close - end)),
          close + tag.size()};
}

SqlToken TokenAt(std::string_view sql, size_t at, bool backslashes) {
  const char first = sql[at];
  if (first == '$') return DollarToken(sql, at);
  if (first == '\'' || first == '"') return QuotedToken(sql, at, backslashes && first == '\'');
  if (IsOneOf(sql.substr(at, 2), {"E'", "e'"})) return QuotedToken(sql, at + 1, true);
  if (first == '\\') return {SqlToken::Kind::kMalformed, "", at + 1};
  if (!IsNameByte(first)) return {SqlToken::Kind::kOther, "", at + 1};
  size_t end = at;
  while (end < sql.size() && IsNameByte(sql[end])) ++end;
  return {SqlToken::Kind::kWord, AsciiLowercase(sql.substr(at, end - at)), end};
}

// The string of DO is code. So may be a dollar-quoted string within it, as an argument of EXECUTE.
SqlScan ScanForUntrackedReads(std::string_view sql, bool backslashes, int depth) {
  constexpr int kDepthMax = 8;
  if (depth > kDepthMax) return {.refusal = "the strings in this DO block are nested too deeply"};
  const bool block = FirstWord(sql) == "DO";
  SqlScan scan;
  bool on_conflict = false;
  std::string before;
  for (size_t at = SkipToWord(sql, 0); at < sql.size();) {
    SqlToken token = TokenAt(sql, at, backslashes);
    at = SkipToWord(sql, token.end);
    scan.malformed = scan.malformed || token.kind == SqlToken::Kind::kMalformed;
    const bool code = (token.kind == SqlToken::Kind::kString && block) ||
                      (token.kind == SqlToken::Kind::kDollarString && (block || depth > 0));
    if (code && scan.refusal.empty())
      scan.refusal = ScanForUntrackedReads(token.text, backslashes, depth + 1).refusal;
    std::string word = token.kind == SqlToken::Kind::kWord ? std::move(token.text) : "";
    on_conflict = on_conflict || (before == "on" && word == "conflict");
    if (on_conflict && before == "do" && word == "nothing") {
      scan.refusal =
          "ON CONFLICT DO NOTHING is not serializable, because it does not lock the existing row: "
          "use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key WHERE false";
    }
    const bool called = sql.substr(token.end, at - token.end).find('(') != sql.npos;
    if (called && IsOneOf(word, {"lo_get", "lo_open", "lo_export"}))
      scan.refusal =
          "reading a large object is not serializable: use a bytea column, or a snapshot";
    before = std::move(word);
  }
  return scan;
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
  return std::string(RefusalInEitherMode(
      sql, [sql](bool backslashes) { return ScanForUntrackedReads(sql, backslashes, 0); }));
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
  // A ';' precedes it, possibly in a comment. That is too rare to examine further.
  if (sql.substr(0, begin).find(';') != sql.npos) return CursorFit::kNo;
  const std::string word = FirstWord(sql);
  if (word == "VALUES" || word == "TABLE") return CursorFit::kYes;
  if (word != "SELECT" && word != "WITH") return CursorFit::kNo;
  const std::string text = AsciiLowercase(sql);
  // SELECT INTO creates a table.
  if (HasWord(text, "into")) return CursorFit::kPerhaps;
  // FOR UPDATE changes nothing, so only WITH is suspect.
  for (std::string_view change : {"insert", "update", "delete", "merge"}) {
    if (word == "WITH" && HasWord(text, change)) return CursorFit::kPerhaps;
  }
  return CursorFit::kYes;
}

}  // namespace assent::adapters::postgres
