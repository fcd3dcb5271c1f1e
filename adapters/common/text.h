// Text helpers shared by the adapters.
#pragma once

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters {

inline bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// A byte of an unquoted SQL identifier.
inline bool IsNameByte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || c == '$' || byte >= 0x80;
}

inline bool IsOneOf(std::string_view word, std::initializer_list<std::string_view> list) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

inline std::string AsciiLowercase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

// The decimal number at the start of `text`; 0 if there is none.
inline uint64_t ToUnsigned(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// "a, b and 3 more".
inline std::string FirstOf(const std::vector<std::string>& items, size_t count) {
  std::string text;
  for (size_t i = 0; i < items.size() && i < count; ++i) {
    text.append(i == 0 ? "" : ", ").append(items[i]);
  }
  if (items.size() <= count) return text;
  return text + " and " + std::to_string(items.size() - count) + " more";
}

}  // namespace assent::adapters
