#include "coordinator/tracing/collector.h"

#include <httplib.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>
#include <ctime>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/config/options.h"
#include "base/net/address.h"

namespace assent::coordinator {
namespace {

constexpr std::string_view kTracesPath = "/v1/traces";
// Of an answer. A collector has little to say.
constexpr size_t kAnswerBytesMax = 64 << 10;
constexpr size_t kMessageBytesMax = 512;
// A program that ends may have to wait for it.
constexpr std::chrono::seconds kConnectMax{2};

bool StandsInUrl(unsigned char c) { return c > ' ' && c < 0x7F && !std::strchr("\"<>\\^`{|}", c); }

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
    if (found == in.end() || found->is_null()) return std::string();
    return found->is_string() ? found->get<std::string>() : found->dump();
  };
  if (answer->status / 100 != 2) answer->message = text(said, "message");
  if (const auto partly = said.find("partialSuccess");
      partly != said.end() && partly->is_object()) {
    answer->rejected = static_cast<uint64_t>(NumberIn(text(*partly, "rejectedSpans")));
    answer->message = text(*partly, "errorMessage");
  }
}

// Retry-After is a number of seconds or an HTTP date.
int RetryAfterSeconds(const std::string& value) {
  std::tm date{};
  if (::strptime(value.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date) == nullptr)
    return NumberIn(value);
  return static_cast<int>(std::clamp<std::time_t>(::timegm(&date) - std::time(nullptr), 0,
                                                  std::numeric_limits<int>::max()));
}

// A collector may quote the credentials that it rejects, with or without a scheme such as "Bearer".
std::string WithoutSecrets(const std::string& message, const KeyValues& headers) {
  std::string masked = message;
  for (const auto& [name, value] : headers) {
    for (const std::string& secret : {value, value.substr(value.rfind(' ') + 1)}) {
      if (secret.empty()) continue;
      for (size_t at = 0; (at = message.find(secret, at)) != std::string::npos; ++at) {
        masked.replace(at, secret.size(), secret.size(), '*');
      }
    }
  }
  return masked;
}

Result<std::unique_ptr<httplib::ClientImpl>> MakeHttpClient(const CollectorUrl& at,
                                                            const tls::TlsFiles& files) {
  // The library's own reading of an URL knows no IPv6 address with letters.
  if (!at.tls) return std::make_unique<httplib::ClientImpl>(at.host, NumberIn(at.port));
  auto client = std::make_unique<httplib::SSLClient>(at.host, NumberIn(at.port));
  if (!client->is_valid()) return Unavailable("OpenSSL cannot be initialized");
  if (!files.ca_file.empty()) client->set_ca_cert_path(files.ca_file);
  // SSLClient's constructor would load the certificate without its intermediates.
  SSL_CTX* context = client->ssl_context();
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });
  if (!files.cert_file.empty() &&
      (SSL_CTX_use_certificate_chain_file(context, files.cert_file.c_str()) != 1 ||
       SSL_CTX_use_PrivateKey_file(context, files.key_file.c_str(), SSL_FILETYPE_PEM) != 1)) {
    ERR_clear_error();
    return Unavailable("cannot load the client certificate " + files.cert_file + " with the key " +
                       files.key_file + ": both must be readable PEM files, and match");
  }
  return std::unique_ptr<httplib::ClientImpl>(std::move(client));
}

httplib::Request MakeExportRequest(const CollectorUrl& at, const KeyValues& headers,
                                   const std::string& body, bool gzip) {
  const bool v6 = at.host.find(':') != std::string::npos;
  httplib::Request request;
  request.method = "POST";
  request.path = at.path;
  request.headers = {{"Host", (v6 ? "[" + at.host + "]" : at.host) + ":" + at.port},
                     {"Content-Type", "application/json"},
                     {"User-Agent", "assentd/" + std::string(Version()) + " (OTLP exporter; C++)"}};
  for (const auto& [name, value] : headers) {
    request.headers.erase(name);
    request.headers.emplace(name, value);
  }
  const auto append = [&request](const char* data, size_t bytes) {
    request.body.append(data, bytes);
    return true;
  };
  // The library compresses only in calls that cannot limit the size of the response.
  if (gzip && httplib::detail::gzip_compressor().compress(body.data(), body.size(), /*last=*/true,
                                                          append)) {
    request.headers.emplace("Content-Encoding", "gzip");
  } else {
    request.body = body;
  }
  return request;
}

// cpp-httplib 0.18 has a separate error for a certificate that names another host.
template <typename HttpError>
bool IsCertificateError(HttpError error) {
  if constexpr (requires { HttpError::SSLServerHostnameVerification; }) {
    if (error == HttpError::SSLServerHostnameVerification) return true;
  }
  return error == HttpError::SSLServerVerification;
}

std::string WhyNot(httplib::Error error, bool tls) {
  if (IsCertificateError(error)) {
    return "the collector's certificate was rejected: check otlp_tls_ca_file and the host in "
           "otlp_endpoint";
  }
  // With TLS 1.3, a server rejects a client certificate after the client has finished its
  // handshake.
  const std::string hint =
      tls ? "; if it requires a client certificate, see otlp_tls_cert_file" : "";
  switch (error) {
    case httplib::Error::Connection:
    case httplib::Error::ConnectionTimeout:
      return "cannot connect to the collector";
    case httplib::Error::Read:
      return "the collector timed out or sent no valid HTTP response" + hint;
    case httplib::Error::Write:
      return "the request could not be sent" + hint;
    case httplib::Error::SSLConnection:
      return "the TLS handshake failed" + hint;
    default:
      return httplib::to_string(error);
  }
}

}  // namespace

Result<CollectorUrl> ParseCollectorUrl(const std::string& text, UrlPath path,
                                       const std::string& setting) {
  const std::string quoted = setting + " = \"" + text + "\": ";
  CollectorUrl url;
  std::string_view rest = text;
  if (AsciiLower(rest.substr(0, 8)) == "https://") {
    url.tls = true;
    rest.remove_prefix(8);
  } else if (AsciiLower(rest.substr(0, 7)) == "http://") {
    rest.remove_prefix(7);
  } else {
    return InvalidArgument(
        quoted + "must begin with http:// or https://, for example http://127.0.0.1:4318");
  }
  if (!std::all_of(rest.begin(), rest.end(), StandsInUrl) ||
      rest.find_first_of("?#@") != std::string_view::npos) {
    return InvalidArgument(
        quoted + "must contain only a host, a port and a path, for example http://127.0.0.1:4318");
  }
  const size_t slash = std::min(rest.find('/'), rest.size());
  std::string authority(rest.substr(0, slash));
  url.path = rest.substr(slash);
  if (path == UrlPath::kCompleted) {
    while (url.path.ends_with('/')) url.path.pop_back();
    if (!url.path.ends_with(kTracesPath)) url.path += kTracesPath;
  }
  if (url.path.empty()) url.path = "/";
  const bool has_port = authority.find(':', authority.rfind(']') + 1) != std::string::npos;
  if (!has_port) authority += url.tls ? ":443" : ":80";
  if (Status dial = net::CheckDialAddress("otlp_endpoint", authority); !dial.ok()) {
    return InvalidArgument(
        quoted + "expected HOST:PORT after the scheme, for example http://127.0.0.1:4318");
  }
  const net::HostPort at = *net::SplitHostPort(authority);
  url.host = at.host;
  url.port = at.port;
  if (!url.tls && !net::IsLoopback(url.host)) {
    return FailedPrecondition(quoted +
                              "unencrypted export is allowed only on loopback: use https://, or a "
                              "forwarding collector on 127.0.0.1");
  }
  return url;
}

Collector::Collector(CollectorUrl at, ExportRequestOptions options)
    : at_(std::move(at)), options_(std::move(options)) {}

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
  const Result<KeyValues> headers = options_.headers_file.empty()
                                        ? Result<KeyValues>(options_.headers)
                                        : ReadHeadersFile(options_.headers_file);
  if (!headers.ok()) return Unavailable(headers.status().message());
  const auto made = MakeHttpClient(at_, options_.tls);
  if (!made.ok()) return made.status();
  const auto& client = *made;
  client->set_connection_timeout(std::min<Duration>(patience, kConnectMax));
  client->set_read_timeout(patience);
  client->set_write_timeout(patience);

  httplib::Request request = MakeExportRequest(at_, *headers, body, options_.gzip);
  // The status counts even if the body is too long: a retry would duplicate accepted spans.
  CollectorAnswer answer;
  request.response_handler = [&answer](const httplib::Response& response) {
    answer.status = response.status;
    answer.retry_after_s = RetryAfterSeconds(response.get_header_value("Retry-After"));
    return true;
  };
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
  if (!answered && text.size() <= kAnswerBytesMax)
    return Unavailable(WhyNot(answered.error(), at_.tls));
  if (answered) answer.status = answered->status;  // The handler is not called for 204.
  ReadBody(text, &answer);
  answer.message = WithoutSecrets(answer.message, *headers).substr(0, kMessageBytesMax);
  return answer;
}

}  // namespace assent::coordinator
