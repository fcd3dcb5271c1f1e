// Joins texts with one allocation, where `+` makes several.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

namespace assent {

inline std::string Concat(std::initializer_list<std::string_view> parts) {
  size_t bytes = 0;
  for (const std::string_view part : parts) bytes += part.size();
  std::string text(bytes, '\0');
  char* next = text.data();
  for (const std::string_view part : parts) next += part.copy(next, part.size());
  return text;
}

}  // namespace assent
