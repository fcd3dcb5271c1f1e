#include "outbox/destinations/webhook_request.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/concat.h"
#include "outbox/destinations/header_names.h"
#include "outbox/destinations/webhook_signature.h"

namespace assent::outbox {
namespace {

bool IsAlphanumericOr(std::string_view others, char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         others.find(c) != others.npos;
}

Status CheckHttpHeader(const std::string& name, const std::string& value) {
  constexpr std::string_view kReserved[] = {"authorization", "connection", "content-length",
                                            "expect",        "host",       "transfer-encoding"};
  const auto in_token = [](char c) { return IsAlphanumericOr("!#$%&'*+-.^_`|~", c); };
  if (name.empty() || !std::ranges::all_of(name, in_token)) {
    return RefuseHeader(name, "has a name that is invalid in HTTP");
  }
  const std::string lower = LowerHeaderName(name);
  if (IsAssentHeader(name) || lower.starts_with("webhook-") ||
      std::ranges::count(kReserved, lower) > 0) {
    return RefuseHeader(name, "is reserved");
  }
  if (std::ranges::any_of(value, [](unsigned char c) { return c < 0x20 || c == 0x7f; })) {
    return RefuseHeader(name, "contains a control character");
  }
  return Ok();
}

std::string PercentEncode(std::string_view text) {
  constexpr char kHex[] = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (IsAlphanumericOr("-._~", c)) {
      encoded += c;
    } else {
      encoded += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return encoded;
}

std::string JsonString(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

http::PosterOptions WebhookPosterOptions(const DestinationSettings& settings,
                                         size_t response_bytes_max) {
  return {.url = settings.url,
          .user_agent = "assent-agent",
          .proxy = settings.proxy,
          .ca_file = settings.tls_ca_file,
          .cert_file = settings.tls_cert_file,
          .key_file = settings.tls_key_file,
          .connections_max = settings.concurrency,
          .timeout = settings.timeout,
          .response_bytes_max = response_bytes_max};
}

Result<http::PostRequest> MakeWebhookRequest(const Message& message,
                                             const DestinationSettings& settings,
                                             std::chrono::system_clock::time_point now) {
  if (Status status = CheckFields(message, settings); !status.ok()) return status;
  bool has_type = false;
  for (const auto& [name, value] : message.headers) {
    if (Status status = CheckHttpHeader(name, value); !status.ok()) return status;
    has_type |= LowerHeaderName(name) == "content-type";
  }
  http::PostRequest request{.headers = message.headers};
  std::string id = message.row.id;
  if (message.operation == Operation::kMessage) {
    request.body = message.payload;
  } else {
    // The signature covers no other header, so the operation and the action are in the body.
    const char* operation = OperationName(message.operation);
    request.body =
        Concat({R"({"id":)", JsonString(id), R"(,"operation":")", operation, R"(","action":)",
                JsonString(message.action), R"(,"data":)", message.payload, "}"});
    id += Concat({"_", operation});
  }
  const std::string timestamp = std::to_string(std::chrono::system_clock::to_time_t(now));
  if (!has_type) request.headers.emplace_back("Content-Type", "application/json");
  if (message.key) request.headers.emplace_back("assent-key", PercentEncode(*message.key));
  request.headers.emplace_back("webhook-id", id);
  request.headers.emplace_back("webhook-timestamp", timestamp);
  const auto sign = [&](const std::string& secret) {
    return SignWebhook(DecodeWebhookSecret(secret).value(), id, timestamp, request.body);
  };
  std::string signatures = sign(settings.secret);
  if (!settings.previous_secret.empty()) signatures += " " + sign(settings.previous_secret);
  request.headers.emplace_back("webhook-signature", std::move(signatures));
  if (!settings.authorization.empty())
    request.headers.emplace_back("Authorization", settings.authorization);
  return request;
}

}  // namespace assent::outbox
