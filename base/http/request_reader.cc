#include "base/http/request_reader.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cctype>
#include <exception>
#include <utility>

namespace assent::http {
namespace {

namespace beast = boost::beast;

constexpr size_t kFirstLineBytesMax = 8 << 10;
constexpr size_t kHeaderBytesMax = 64 << 10;  // Also of trailers and chunk extensions.
constexpr size_t kHeaderLinesMax = 256;

}  // namespace

struct RequestReader::Parser {
  beast::http::request_parser<beast::http::string_body> http;
};

RequestReader::RequestReader(size_t body_bytes_max) : parser_(std::make_unique<Parser>()) {
  parser_->http.header_limit(kHeaderBytesMax);
  parser_->http.body_limit(body_bytes_max);
}

RequestReader::~RequestReader() = default;

int RequestReader::Feed(std::string_view bytes) {
  unparsed_.append(bytes);
  const bool had_header = parser_->http.is_header_done();
  int status = had_header ? kComplete : ReadHeader(bytes.size());
  while (status == kComplete && !parser_->http.is_done()) status = Parse();
  if (status != kIncomplete) return status;
  if (unparsed_.size() > kHeaderBytesMax) return 400;
  return !had_header && beast::iequals(request_.Header("expect"), "100-continue") ? kContinue
                                                                                  : kIncomplete;
}

// Beast allocates for each field, so it gets the header only after the lines have been counted.
int RequestReader::ReadHeader(size_t new_bytes) {
  bool complete = false;
  for (size_t i = unparsed_.size() - new_bytes; i < unparsed_.size() && !complete; ++i) {
    if (header_lines_ == 0 && i >= kFirstLineBytesMax) return 414;
    if (unparsed_[i] != '\n') continue;
    if (i < 2 || unparsed_[i - 1] != '\r' || ++header_lines_ > kHeaderLinesMax) return 400;
    complete = unparsed_[i - 2] == '\n';
  }
  if (!complete) return kIncomplete;
  if (const int status = Parse(); status != kComplete) return status == kIncomplete ? 400 : status;
  // Copied before the body is parsed, because Beast adds trailers to the same fields.
  const auto& header = parser_->http.get();
  request_.method = std::string(header.method_string());
  request_.target = std::string(header.target().substr(0, header.target().find('#')));
  for (const auto& field : header) {
    std::string name(field.name_string());
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    request_.headers.emplace(std::move(name), std::string(field.value()));
  }
  // Beast takes a request with another transfer coding for one without a body.
  if (request_.headers.contains("transfer-encoding") && !parser_->http.chunked()) return 400;
  return kComplete;
}

// One step: the header, or a piece of the body. kComplete means that the step succeeded.
int RequestReader::Parse() {
  if (unparsed_.empty()) return kIncomplete;
  beast::error_code error;
  try {
    const boost::asio::const_buffer bytes(unparsed_.data(), unparsed_.size());
    unparsed_.erase(0, parser_->http.put(bytes, error));
  } catch (const std::exception&) {  // A field is too long for Beast, or memory is exhausted.
    return 400;
  }
  if (error == beast::http::error::need_more) return kIncomplete;
  if (error == beast::http::error::body_limit) return 413;
  return error ? 400 : kComplete;
}

Request RequestReader::Take() {
  request_.body = std::move(parser_->http.get().body());
  return std::move(request_);
}

std::string ReasonPhrase(int status) {
  return std::string(beast::http::obsolete_reason(static_cast<beast::http::status>(status)));
}

}  // namespace assent::http
