#include "adapters/mysql/sql/lexer.h"

#include <algorithm>
#include <cctype>

#include "adapters/common/text.h"

namespace assent::adapters::mysql {
namespace {

bool IsSpace(char c) { return std::isspace(static_cast<unsigned char>(c)) != 0; }
char Upper(char c) { return static_cast<char>(std::toupper(static_cast<unsigned char>(c))); }

}  // namespace

bool Token::IsWord(std::string_view upper) const {
  return kind == Kind::kWord && text.size() == upper.size() &&
         std::equal(text.begin(), text.end(), upper.begin(),
                    [](char a, char b) { return Upper(a) == b; });
}

std::string UpperCase(std::string_view text) {
  std::string upper(text);
  std::transform(upper.begin(), upper.end(), upper.begin(), Upper);
  return upper;
}

// White space and comments. The inside of an executable comment (/*!50700 ... */) is SQL.
void Lexer::SkipBlank() {
  auto skip_past = [this](std::string_view end) {
    size_t at = rest_.find(end);
    rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
  };
  while (!rest_.empty()) {
    if (IsSpace(rest_[0])) {
      rest_.remove_prefix(1);
    } else if (in_executable_comment_ && rest_.starts_with("*/")) {
      rest_.remove_prefix(2);
      in_executable_comment_ = false;
    } else if (rest_.starts_with("/*!") || rest_.starts_with("/*M!")) {
      rest_.remove_prefix(rest_[2] == '!' ? 3 : 4);
      while (!rest_.empty() && IsDigit(rest_[0])) rest_.remove_prefix(1);
      in_executable_comment_ = true;
    } else if (rest_.starts_with("/*")) {
      rest_.remove_prefix(2);
      skip_past("*/");
    } else if (rest_[0] == '#' || rest_ == "--" || (rest_.starts_with("--") && IsSpace(rest_[2]))) {
      skip_past("\n");
    } else {
      break;
    }
  }
}

size_t Lexer::LengthOfNumber() const {
  size_t length = 1;
  while (length < rest_.size()) {
    const char c = rest_[length], before = rest_[length - 1];
    bool exponent = (c == '+' || c == '-') && Upper(before) == 'E' && length + 1 < rest_.size() &&
                    IsDigit(rest_[length + 1]) && !rest_.starts_with("0x");
    if (!IsNameByte(c) && c != '.' && !exponent) break;
    ++length;
  }
  return length;
}

size_t Lexer::LengthOfQuoted() const {
  const char quote = rest_[0];
  size_t at = 1;
  while (at < rest_.size()) {
    if (backslash_escapes_ && rest_[at] == '\\' && quote != '`') {
      at += 2;
    } else if (rest_[at] != quote) {
      ++at;
    } else if (at + 1 < rest_.size() && rest_[at + 1] == quote) {
      at += 2;
    } else {
      return at + 1;
    }
  }
  return std::string_view::npos;
}

Token Lexer::Next() {
  SkipBlank();
  if (rest_.empty()) return {};
  Token token{.kind = Token::Kind::kSign};
  size_t length = 1;
  const char c = rest_[0];
  if (IsDigit(c) || (c == '.' && rest_.size() > 1 && IsDigit(rest_[1]))) {
    token.kind = Token::Kind::kNumber;
    length = LengthOfNumber();
  } else if (IsNameByte(c)) {
    token.kind = Token::Kind::kWord;
    while (length < rest_.size() && IsNameByte(rest_[length])) ++length;
  } else if (c == '\'' || c == '"' || c == '`') {
    token.kind = c == '`' ? Token::Kind::kName : Token::Kind::kText;
    length = LengthOfQuoted();
    token.unterminated = length == std::string_view::npos;
  } else if (c == '?') {
    token.kind = Token::Kind::kPlaceholder;
  } else {
    for (std::string_view sign : {"->>", "->", ":="}) {
      if (rest_.starts_with(sign)) {
        length = sign.size();
        break;
      }
    }
  }
  token.text = rest_.substr(0, length);
  rest_.remove_prefix(token.text.size());
  return token;
}

}  // namespace assent::adapters::mysql
