// HTTP requests and responses as plain values.
#pragma once

#include <functional>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/access/identity.h"

namespace assent::http {

struct Request {
  std::string method;
  std::string target;                               // The path and the query, as sent.
  std::multimap<std::string, std::string> headers;  // Names are in lower case. No trailers.
  std::string body;
  // The client, as rpc::CallerOf reads it: "certificate ops" or "127.0.0.1:40000".
  std::string peer;
  std::stop_token disconnected;
  access::IdentityPtr identity = access::Anonymous();
  bool tls = false;

  bool IsRead() const { return method == "GET" || method == "HEAD"; }
  // The first header of that name, or an empty string.
  std::string Header(const std::string& name) const;
  std::string EncodedPath() const;
  std::multimap<std::string, std::string> Parameters() const;
};

struct Response {
  enum class Stream { kContinues, kComplete, kFailed };

  int status = 200;
  std::string content_type;
  std::string body;
  std::map<std::string, std::string> headers{};
  // If set, `body` is the first part of a chunked body, and each call produces the next part. It
  // may block. After kFailed the connection closes without the final chunk.
  std::function<Stream(std::string* part)> next{};
};

// A % that two hexadecimal digits do not follow stands for itself.
std::string PercentDecode(std::string_view text);

// `text`, truncated for an error message.
std::string Excerpt(std::string_view text);

}  // namespace assent::http
