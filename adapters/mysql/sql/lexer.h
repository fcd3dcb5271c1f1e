// Tokenizes SQL as MySQL and MariaDB do. Pure.
//
// Only the server knows the session's sql_mode, which can change the meaning of a quotation mark or
// a backslash. Correctness must therefore never depend on this lexer alone.
#pragma once

#include <string>
#include <string_view>

namespace assent::adapters::mysql {

struct Token {
  enum class Kind {
    kEnd,
    kWord,         // A keyword or a name, as written.
    kName,         // In `backticks`.
    kText,         // In 'quotes' or "double quotes".
    kNumber,       // 12, 1.5e-3, 0x1F
    kPlaceholder,  // ?
    kSign,         // Any other character; "->", "->>" and ":=" are single tokens.
  };
  Kind kind = Kind::kEnd;
  std::string_view text;
  bool unterminated = false;  // The closing quote is missing.

  bool Is(std::string_view sign) const { return kind == Kind::kSign && text == sign; }
  // Whether it is this keyword, which is given in upper case.
  bool IsWord(std::string_view upper) const;
};

std::string UpperCase(std::string_view text);

class Lexer {
 public:
  explicit Lexer(std::string_view sql, bool backslash_escapes = true)
      : rest_(sql), backslash_escapes_(backslash_escapes) {}
  Token Next();
  // The unread input.
  std::string_view rest() const { return rest_; }

 private:
  void SkipBlank();
  size_t LengthOfNumber() const;
  size_t LengthOfQuoted() const;  // npos if the closing quote is missing.

  std::string_view rest_;
  bool backslash_escapes_;
  bool in_executable_comment_ = false;
};

}  // namespace assent::adapters::mysql
