// The HTTP request that carries a message, a try, a confirm or a cancel.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "outbox/core/message.h"

namespace assent::outbox {

struct WebhookRequest {
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
};

// Signs with `key`. INVALID_ARGUMENT: a header of the message is invalid or reserved.
Result<WebhookRequest> MakeWebhookRequest(const Message& message, std::string_view key,
                                          std::chrono::system_clock::time_point now);

}  // namespace assent::outbox
