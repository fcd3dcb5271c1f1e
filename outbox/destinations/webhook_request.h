// The HTTP request that carries a message, a try, a confirm or a cancel.
#pragma once

#include <chrono>
#include <cstddef>

#include "base/http/poster.h"
#include "base/status.h"
#include "outbox/core/message.h"
#include "outbox/destinations/destination.h"

namespace assent::outbox {

http::PosterOptions WebhookPosterOptions(const DestinationSettings& settings,
                                         size_t response_bytes_max);

// INVALID_ARGUMENT: a header of the message is invalid or reserved, or it has a route.
Result<http::PostRequest> MakeWebhookRequest(const Message& message,
                                             const DestinationSettings& settings,
                                             std::chrono::system_clock::time_point now);

}  // namespace assent::outbox
