// The names of message headers, which are compared without regard to case.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "base/utf8_prefix.h"
#include "base/visible.h"
#include "outbox/core/message.h"

namespace assent::outbox {

inline std::string LowerHeaderName(std::string_view name) {
  std::string lower(name);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

// Receivers trust these headers, so no application may set one.
inline bool IsAssentHeader(std::string_view name) {
  return LowerHeaderName(name).starts_with("assent-");
}

inline Status RefuseHeader(std::string_view name, std::string_view problem) {
  return InvalidArgument("the header '" + Visible(Utf8Prefix(name, 64)) + "' " +
                         std::string(problem));
}

inline Status CheckBrokerHeaders(const Message& message) {
  for (const auto& [name, value] : message.headers) {
    if (IsAssentHeader(name)) return RefuseHeader(name, "is reserved");
  }
  return Ok();
}

}  // namespace assent::outbox
