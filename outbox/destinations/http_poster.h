// Concurrent POST requests to one URL over reused connections, with libcurl's multi interface.
#pragma once

#include <curl/curl.h>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "outbox/destinations/destination.h"
#include "outbox/destinations/webhook_request.h"

namespace assent::outbox {

struct HttpOutcome {
  enum class Kind {
    kAnswered,
    kTooLarge,     // The status is valid, but the body has exceeded the limit.
    kUnreachable,  // No connection was established.
    kTimedOut,
    kBroken,
  };
  size_t tag = 0;
  Kind kind = Kind::kBroken;
  int status = 0;
  std::string body{};
  Milliseconds retry_after{0};
  std::string error{};  // Without a status: the reason. Contains no credentials.
};

// Not thread-safe, except for Wake.
class HttpPoster {
 public:
  HttpPoster(DestinationSettings settings, size_t body_bytes_max);
  ~HttpPoster();
  HttpPoster(const HttpPoster&) = delete;
  HttpPoster& operator=(const HttpPoster&) = delete;

  // The request ends within the timeout of the settings. Its outcome carries `tag`.
  void Start(size_t tag, WebhookRequest request);
  // Waits for progress or for Wake, and returns the requests that have ended, if any.
  std::vector<HttpOutcome> Wait();
  void Wake();
  // Drops the requests in flight.
  void Abandon();
  size_t in_flight() const { return transfers_.size(); }

 private:
  struct Transfer;

  void Configure(Transfer& transfer) const;

  const DestinationSettings settings_;
  const size_t body_bytes_max_;
  CURLM* multi_;
  std::map<CURL*, std::unique_ptr<Transfer>> transfers_;
};

}  // namespace assent::outbox
