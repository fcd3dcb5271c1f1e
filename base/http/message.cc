#include "base/http/message.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "base/utf8_prefix.h"

namespace assent::http {

std::string Request::Header(const std::string& name) const {
  const auto [first, end] = headers.equal_range(name);
  return first == end ? "" : first->second;
}

std::string Request::EncodedPath() const { return target.substr(0, target.find('?')); }

std::multimap<std::string, std::string> Request::Parameters() const {
  std::multimap<std::string, std::string> parameters;
  const size_t mark = target.find('?');
  std::istringstream query(mark == std::string::npos ? "" : target.substr(mark + 1));
  for (std::string pair; std::getline(query, pair, '&');) {
    if (pair.empty()) continue;
    std::ranges::replace(pair, '+', ' ');
    const size_t equals = pair.find('=');
    parameters.emplace(PercentDecode(pair.substr(0, equals)),
                       equals == std::string::npos ? "" : PercentDecode(pair.substr(equals + 1)));
  }
  return parameters;
}

std::string PercentDecode(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    unsigned char byte = 0;
    const char* at = text.data();
    const bool escape =
        text.size() >= 3 && *at == '%' && std::from_chars(at + 1, at + 3, byte, 16).ptr == at + 3;
    decoded += escape ? static_cast<char>(byte) : *at;
    text.remove_prefix(escape ? 3 : 1);
  }
  return decoded;
}

std::string Excerpt(std::string_view text) {
  constexpr size_t kBytesMax = 200;
  return Utf8Prefix(text, kBytesMax) + (text.size() > kBytesMax ? "..." : "");
}

}  // namespace assent::http
