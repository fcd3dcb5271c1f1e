#include "adapters/mysql/sql/arithmetic.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>

#include "adapters/common/text.h"
#include "adapters/mysql/sql/lexer.h"

namespace assent::adapters::mysql {
namespace {

constexpr int64_t kDigitsMax = 65;
constexpr int64_t kScaleMax = 30;

bool OneOf(const Token& token, std::initializer_list<std::string_view> words) {
  return std::any_of(words.begin(), words.end(),
                     [&token](std::string_view word) { return token.IsWord(word); });
}

bool IsOperator(const Token& token) {
  return token.Is("+") || token.Is("-") || token.Is("*") || token.Is("/") || token.Is("%") ||
         OneOf(token, {"DIV", "MOD"});
}

// Functions that use this argument (counted from 0) as a number, in any context.
bool Computes(const Token& function, size_t argument) {
  if (OneOf(function, {"ABS", "SIGN", "SUM", "CEIL", "CEILING", "FLOOR", "MOD"})) return true;
  return argument == 0 && OneOf(function, {"ROUND", "TRUNCATE"});
}

// Functions that return this argument unchanged.
bool PassesOn(const Token& function, size_t argument) {
  if (OneOf(function, {"COALESCE", "IFNULL", "NVL", "GREATEST", "LEAST", "MIN", "MAX"})) {
    return true;
  }
  return argument > 0 && OneOf(function, {"IF", "NVL2"});
}

// Keywords after which a parenthesis groups an expression, and is not a function call.
bool BeginsExpression(const Token& token) {
  return OneOf(token, {"SELECT", "DISTINCT", "WHERE", "HAVING", "ON", "AND", "OR", "XOR", "NOT",
                       "SET", "BY", "CASE", "WHEN", "THEN", "ELSE", "RETURN", "DIV"});
}

class Places {
 public:
  explicit Places(std::string_view sql) {
    tokens_.emplace_back();  // A sentinel at each end.
    for (Lexer lexer(sql);;) {
      tokens_.push_back(lexer.Next());
      if (tokens_.back().kind == Token::Kind::kEnd) break;
    }
  }

  std::vector<Place> All() const {
    std::vector<Place> places;
    for (size_t i = 1; i < tokens_.size(); ++i) {
      if (tokens_[i].kind == Token::Kind::kPlaceholder) places.push_back(Of({i, i}));
    }
    return places;
  }

 private:
  // An expression, from its first token to its last.
  struct Span {
    size_t first;
    size_t last;
  };

  // Widens the span for as long as the enclosing expression passes the value through.
  Place Of(Span span) const {
    while (true) {
      const Token& left = tokens_[span.first - 1];
      const Token& right = tokens_[span.last + 1];
      if (IsOperator(left) || IsOperator(right)) return AtOperator(span);
      std::optional<Span> wider;
      if (OneOf(left, {"THEN", "ELSE"}) && OneOf(right, {"WHEN", "ELSE", "END"})) {
        wider = Case(span);
      } else if ((left.Is("(") || left.Is(",")) && (right.Is(")") || right.Is(","))) {
        const Argument argument = ArgumentOf(span);
        if (argument.open == 0 || argument.close == 0) return Place::kText;
        const Token& before = tokens_[argument.open - 1];
        const bool alone = argument.index == 0 && right.Is(")");
        if (Computes(before, argument.index)) return Place::kOperand;
        if (PassesOn(before, argument.index)) {
          wider = Span{argument.open - 1, argument.close};
        } else if (alone && Groups(before)) {
          wider = Span{argument.open, argument.close};
        }
      }
      if (!wider) return Place::kText;
      span = *wider;
    }
  }

  // Dates and INTERVALs take part in + and - too.
  Place AtOperator(const Span& span) const {
    const Token& left = tokens_[span.first - 1];
    const Token& right = tokens_[span.last + 1];
    if (left.IsWord("INTERVAL") || IsInterval(span)) return Place::kText;
    return right.Is("/") && !left.Is("/") ? Place::kDividend : Place::kOperand;
  }

  // Whether the other operand, on either side, is an INTERVAL.
  bool IsInterval(const Span& span) const {
    if (tokens_[span.last + 2 < tokens_.size() ? span.last + 2 : span.last].IsWord("INTERVAL")) {
      return true;
    }
    size_t depth = 0;
    for (size_t i = span.first - 1; i > 0; --i) {
      const Token& token = tokens_[i];
      if (token.Is(")")) {
        ++depth;
      } else if (token.Is("(")) {
        if (depth == 0) return false;
        --depth;
      } else if (depth == 0) {
        if (token.IsWord("INTERVAL")) return true;
        if (token.Is(",") || token.Is("=") || BeginsExpression(token)) return false;
      }
    }
    return false;
  }

  static bool Groups(const Token& before) {
    return before.kind == Token::Kind::kSign ? !before.Is(")") : BeginsExpression(before);
  }

  struct Argument {
    size_t open = 0;  // 0: there is none.
    size_t close = 0;
    size_t index = 0;
  };
  Argument ArgumentOf(const Span& span) const {
    Argument argument;
    size_t depth = 0;
    for (size_t i = span.first - 1; i > 0; --i) {
      if (tokens_[i].Is(")")) ++depth;
      if (depth == 0 && tokens_[i].Is(",")) ++argument.index;
      if (!tokens_[i].Is("(")) continue;
      if (depth == 0) {
        argument.open = i;
        break;
      }
      --depth;
    }
    depth = 0;
    for (size_t i = span.last + 1; i < tokens_.size(); ++i) {
      if (tokens_[i].Is("(")) ++depth;
      if (!tokens_[i].Is(")")) continue;
      if (depth == 0) {
        argument.close = i;
        break;
      }
      --depth;
    }
    return argument;
  }

  // The whole CASE ... END that this is a result of.
  std::optional<Span> Case(const Span& span) const {
    Span whole{0, 0};
    size_t depth = 0;
    for (size_t i = span.first - 1; i > 0 && whole.first == 0; --i) {
      if (tokens_[i].IsWord("END")) ++depth;
      if (tokens_[i].IsWord("CASE") && depth-- == 0) whole.first = i;
    }
    depth = 0;
    for (size_t i = span.last + 1; i < tokens_.size() && whole.last == 0; ++i) {
      if (tokens_[i].IsWord("CASE")) ++depth;
      if (tokens_[i].IsWord("END") && depth-- == 0) whole.last = i;
    }
    if (whole.first == 0 || whole.last == 0) return std::nullopt;
    return whole;
  }

  std::vector<Token> tokens_;
};

}  // namespace

std::vector<Place> PlacesOf(std::string_view sql) { return Places(sql).All(); }

bool FitsDecimal(std::string_view text) {
  const size_t e = text.find_first_of("eE");
  int64_t exponent = 0;
  if (e != std::string_view::npos) {
    const char* from = text.data() + e + 1;
    if (*from == '+') ++from;
    if (std::from_chars(from, text.data() + text.size(), exponent).ec != std::errc()) return false;
  }
  std::string_view digits = text.substr(0, e);
  if (digits.starts_with('-') || digits.starts_with('+')) digits.remove_prefix(1);
  const size_t point = std::min(digits.find('.'), digits.size());
  std::string_view whole = digits.substr(0, point);
  whole.remove_prefix(std::min(whole.find_first_not_of('0'), whole.size()));
  const auto behind = static_cast<int64_t>(digits.size() - std::min(point + 1, digits.size()));
  if (exponent > kDigitsMax || exponent < -kDigitsMax) return false;
  const int64_t before = std::max<int64_t>(0, static_cast<int64_t>(whole.size()) + exponent);
  const int64_t scale = std::max<int64_t>(0, behind - exponent);
  return scale <= kScaleMax && before + scale <= kDigitsMax;
}

bool IsPlainDecimal(std::string_view text) {
  std::string_view digits = text;
  if (digits.starts_with('-')) digits.remove_prefix(1);
  const size_t point = digits.find('.');
  const std::string_view whole = digits.substr(0, point);
  const std::string_view behind = point == std::string_view::npos ? "0" : digits.substr(point + 1);
  return !whole.empty() && !behind.empty() && std::all_of(whole.begin(), whole.end(), IsDigit) &&
         std::all_of(behind.begin(), behind.end(), IsDigit) && FitsDecimal(text);
}

std::string AsDividend(std::string text) {
  constexpr size_t kScale = 16;
  if (text.find_first_of("eE") != std::string::npos) return text;
  size_t point = text.find('.');
  if (point == std::string::npos) {
    point = text.size();
    text += '.';
  }
  const size_t scale = text.size() - point - 1;
  std::string longer = text + std::string(scale < kScale ? kScale - scale : 0, '0');
  if (FitsDecimal(longer)) return longer;
  if (text.ends_with('.')) text.pop_back();
  return text;
}

}  // namespace assent::adapters::mysql
