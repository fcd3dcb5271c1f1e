// Encodes a response as HTTP/1.1. Does no I/O.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/http/message.h"

namespace assent::http {

// Every response starts with these bytes.
inline constexpr std::string_view kResponsePrefix = "HTTP/1.1 ";

// Returns the last bytes to send, which are all of them unless the response is a stream. The
// earlier parts of a stream go to `send`, which returns false to stop it.
std::string WriteResponse(const Request& request, Response response,
                          const std::function<bool(std::string)>& send);

}  // namespace assent::http
