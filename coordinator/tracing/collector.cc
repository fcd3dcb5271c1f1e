#include "coordinator/tracing/collector.h"

#include <httplib.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <chrono>
#include <cstring>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/net/address.h"

namespace assent::coordinator {
namespace {

constexpr std::string_view kTracesPath = "/v1/traces";
// Of an answer. A collector has little to say.
constexpr size_t kAnswerBytesMax = 64 << 10;
constexpr size_t kMessageBytesMax = 512;
// A program that ends may have to wait for it.
constexpr std::chrono::seconds kConnectMax{2};

std::string Quoted(const std::string& text) { return "otlp_endpoint = \"" + text + "\": "; }

bool StandsInUrl(unsigned char c) { return c > ' ' && c < 0x7F && !std::strchr("\"<>\\^`{|}", c); }

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  std::transform(lower.begin(), lower.end(), lower.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return lower;
}

int NumberIn(const std::string& text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::max(number, 0);
}

// A partial success says how many spans were refused, a failure why (google.rpc.Status).
void ReadBody(const std::string& body, CollectorAnswer* answer) {
  const auto said = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!said.is_object()) return;
  const auto text = [](const nlohmann::json& in, const char* key) {
    const auto found = in.find(key);
    if (found == in.end()) return std::string();
    return found->is_string() ? found->get<std::string>() : found->dump();
  };
  answer->message = text(said, "message");
  if (const auto partly = said.find("partialSuccess");
      partly != said.end() && partly->is_object()) {
    answer->rejected = static_cast<uint64_t>(NumberIn(text(*partly, "rejectedSpans")));
    answer->message = text(*partly, "errorMessage");
  }
  answer->message = answer->message.substr(0, kMessageBytesMax);
}

// cpp-httplib 0.18 has a separate error for a certificate that names another host.
template <typename HttpError>
bool IsCertificateError(HttpError error) {
  if constexpr (requires { HttpError::SSLServerHostnameVerification; }) {
    if (error == HttpError::SSLServerHostnameVerification) return true;
  }
  return error == HttpError::SSLServerVerification;
}

std::string WhyNot(httplib::Error error) {
  if (IsCertificateError(error)) {
    return "its certificate is refused: see otlp_tls_ca_file, and the host in otlp_endpoint";
  }
  switch (error) {
    case httplib::Error::Connection:
    case httplib::Error::ConnectionTimeout:
      return "nobody answers there";
    case httplib::Error::Read:
      return "no answer came in time, or none of HTTP";
    case httplib::Error::SSLConnection:
      return "TLS can't be agreed on";
    default:
      return httplib::to_string(error);
  }
}

}  // namespace

Result<CollectorUrl> ParseCollectorUrl(const std::string& text) {
  CollectorUrl url;
  std::string_view rest = text;
  if (LowerCase(rest.substr(0, 8)) == "https://") {
    url.tls = true;
    rest.remove_prefix(8);
  } else if (LowerCase(rest.substr(0, 7)) == "http://") {
    rest.remove_prefix(7);
  } else {
    return InvalidArgument(Quoted(text) +
                           "must begin with http:// or https://, as http://127.0.0.1:4318 does");
  }
  if (!std::all_of(rest.begin(), rest.end(), StandsInUrl) ||
      rest.find_first_of("?#@") != std::string_view::npos) {
    return InvalidArgument(Quoted(text) +
                           "takes a host, a port and a path alone, as http://127.0.0.1:4318 does");
  }
  const size_t slash = std::min(rest.find('/'), rest.size());
  std::string authority(rest.substr(0, slash));
  url.path = rest.substr(slash);
  while (url.path.ends_with('/')) url.path.pop_back();
  if (!url.path.ends_with(kTracesPath)) url.path += kTracesPath;
  const bool has_port = authority.find(':', authority.rfind(']') + 1) != std::string::npos;
  if (!has_port) authority += url.tls ? ":443" : ":80";
  if (Status dial = net::CheckDialAddress("otlp_endpoint", authority); !dial.ok()) {
    return InvalidArgument(Quoted(text) +
                           "no HOST:PORT stands behind the scheme, as in "
                           "http://127.0.0.1:4318");
  }
  const net::HostPort at = *net::SplitHostPort(authority);
  url.host = at.host;
  url.port = at.port;
  if (!url.tls && !net::IsLoopback(url.host)) {
    return FailedPrecondition(Quoted(text) +
                              "spans go in clear text to this machine alone: use https://, or a "
                              "collector on 127.0.0.1 that passes them on");
  }
  return url;
}

Collector::Collector(CollectorUrl at, std::string ca_file)
    : at_(std::move(at)), ca_file_(std::move(ca_file)) {}

void Collector::GiveUp() {
  MutexLock lock(mutex_);
  given_up_ = true;
  if (asking_ != nullptr) asking_->stop();
}

bool Collector::given_up() const {
  MutexLock lock(mutex_);
  return given_up_;
}

Result<CollectorAnswer> Collector::Post(const std::string& body, Duration patience) {
  const int port = NumberIn(at_.port);
  // The library's own reading of an URL knows no IPv6 address with letters.
  const auto client = at_.tls ? std::make_unique<httplib::SSLClient>(at_.host, port)
                              : std::make_unique<httplib::ClientImpl>(at_.host, port);
  if (at_.tls && !ca_file_.empty()) client->set_ca_cert_path(ca_file_);
  client->set_connection_timeout(std::min<Duration>(patience, kConnectMax));
  client->set_read_timeout(patience);
  client->set_write_timeout(patience);

  const bool v6 = at_.host.find(':') != std::string::npos;
  httplib::Request request;
  request.method = "POST";
  request.path = at_.path;
  request.headers = {{"Host", (v6 ? "[" + at_.host + "]" : at_.host) + ":" + at_.port},
                     {"Content-Type", "application/json"}};
  request.body = body;
  std::string text;
  request.content_receiver = [&text](const char* data, size_t bytes, uint64_t, uint64_t) {
    text.append(data, bytes);
    return text.size() <= kAnswerBytesMax;
  };
  {
    MutexLock lock(mutex_);
    if (given_up_) return Unavailable("this coordinator is stopping");
    asking_ = client.get();
  }
  const httplib::Result answered = client->send(request);
  {
    MutexLock lock(mutex_);
    asking_ = nullptr;
  }
  if (!answered) return Unavailable(WhyNot(answered.error()));
  CollectorAnswer answer{.status = answered->status,
                         .retry_after_s = NumberIn(answered->get_header_value("Retry-After"))};
  ReadBody(text, &answer);
  return answer;
}

}  // namespace assent::coordinator
