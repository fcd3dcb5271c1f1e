// Concurrent POST requests to one URL over reused connections, with libcurl's multi interface.
#pragma once

#include <curl/curl.h>

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace assent::http {

struct PosterOptions {
  std::string url;
  std::string user_agent;
  std::string proxy{};    // A URL. Empty: none, whatever the environment says.
  std::string ca_file{};  // Empty: the system's authorities.
  // Without ca_file, these replace the locations of the system's authorities unless they are empty.
  std::string system_ca_file{};
  std::string system_ca_directory{};
  std::string cert_file{};
  std::string key_file{};
  size_t connections_max = 1;                    // The idle connections that are kept.
  std::chrono::milliseconds timeout{0};          // Of a whole request. 0: none.
  std::chrono::milliseconds connect_timeout{0};  // Includes the TLS handshake. 0: libcurl's.
  std::chrono::seconds stall_timeout{0};         // For a request that makes no progress. 0: none.
  size_t response_bytes_max = 0;
};

struct PostRequest {
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body{};
};

struct PostOutcome {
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
  std::chrono::seconds retry_after{0};  // At most an hour.
  std::string error{};                  // Without a status: the reason. Contains no credentials.
  std::string_view cause{};             // The same in a fixed text, without addresses or durations.
  bool certificate_rejected = false;    // The server's certificate could not be verified.
  bool files_unusable = false;          // A TLS file of the options could not be loaded.
};

// Not thread-safe, except for Wake.
class Poster {
 public:
  explicit Poster(PosterOptions options);
  ~Poster();
  Poster(const Poster&) = delete;
  Poster& operator=(const Poster&) = delete;

  // The outcome of the request carries `tag`.
  void Start(size_t tag, PostRequest request);
  // Waits for progress, for Wake or until `until`, and returns the requests that have ended, if
  // any.
  std::vector<PostOutcome> Wait(MonotonicTime until = MonotonicTime::max());
  void Wake();
  // Drops the requests in flight.
  void Abandon();
  size_t in_flight() const { return transfers_.size(); }

 private:
  struct Transfer;

  void Configure(Transfer& transfer) const;

  const PosterOptions options_;
  CURLM* multi_;
  std::map<CURL*, std::unique_ptr<Transfer>> transfers_;
};

}  // namespace assent::http
