// The parts of a destination's URL.
#pragma once

#include <optional>
#include <string>

namespace assent::outbox {

struct Url {
  std::string scheme;  // In lower case.
  std::string host;    // IPv6 without its brackets.
  std::string port;    // Empty if the URL has none.
  std::string path;    // Decoded; at least "/".
  bool has_user = false;
  bool has_query = false;
};

// Returns nothing unless `text` is an absolute URL with a host.
std::optional<Url> ParseUrl(const std::string& text);

// `text` without what may be secret: user info, query and fragment. It need not be a valid URL.
std::string RedactUrl(std::string text);

}  // namespace assent::outbox
