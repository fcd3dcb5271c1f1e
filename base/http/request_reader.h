// Parses one HTTP/1.1 request with Boost.Beast, within size limits. Does no I/O.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/http/message.h"

namespace assent::http {

class RequestReader {
 public:
  static constexpr int kIncomplete = 0;
  static constexpr int kContinue = 100;  // Incomplete, and the client waits for this status.
  static constexpr int kComplete = 200;

  explicit RequestReader(size_t body_bytes_max);
  ~RequestReader();

  // Returns one of the constants above, or the status of a refusal: 400, 413 or 414.
  int Feed(std::string_view bytes);
  // After kComplete.
  Request Take();

 private:
  struct Parser;

  int ReadHeader(size_t new_bytes);
  int Parse();

  const std::unique_ptr<Parser> parser_;
  std::string unparsed_;
  size_t header_lines_ = 0;
  Request request_;
};

// "Not Found" for 404.
std::string ReasonPhrase(int status);

}  // namespace assent::http
