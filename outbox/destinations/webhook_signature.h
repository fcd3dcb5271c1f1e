// The symmetric signature of the Standard Webhooks specification.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace assent::outbox {

// The specification's minimum.
inline constexpr size_t kWebhookKeyBytesMin = 24;

// The key of a secret, which is "whsec_" and base 64. Returns nothing for any other text.
std::optional<std::string> DecodeWebhookSecret(std::string_view secret);

// The value of the header webhook-signature.
std::string SignWebhook(std::string_view key, std::string_view id, std::string_view timestamp,
                        std::string_view body);

}  // namespace assent::outbox
