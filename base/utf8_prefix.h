// Truncates text without splitting a character: protobuf rejects a string that is not valid UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace assent {

inline std::string Utf8Prefix(std::string_view text, size_t bytes_max) {
  size_t end = bytes_max;
  while (end > 0 && end < text.size() && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) {
    --end;
  }
  return std::string(text.substr(0, end));
}

}  // namespace assent
