#include "outbox/destinations/webhook_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/check.h"
#include "base/concat.h"

namespace assent::outbox {

std::optional<std::string> DecodeWebhookSecret(std::string_view secret) {
  constexpr std::string_view kPrefix = "whsec_";
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  if (!secret.starts_with(kPrefix)) return std::nullopt;
  std::string text(secret.substr(kPrefix.size()));
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.pop_back();
  if (text.size() % 4 == 1 || text.find_first_not_of(kDigits) != text.npos) return std::nullopt;
  const size_t bytes = text.size() * 3 / 4;
  text.append((4 - text.size() % 4) % 4, '=');
  std::string key(text.size(), '\0');
  EVP_DecodeBlock(reinterpret_cast<unsigned char*>(key.data()),
                  reinterpret_cast<const unsigned char*>(text.data()),
                  static_cast<int>(text.size()));
  key.resize(bytes);
  return key;
}

std::string SignWebhook(std::string_view key, std::string_view id, std::string_view timestamp,
                        std::string_view body) {
  const std::string content = Concat({id, ".", timestamp, ".", body});
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned digest_bytes = 0;
  const unsigned char* signed_ok = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                                        reinterpret_cast<const unsigned char*>(content.data()),
                                        content.size(), digest, &digest_bytes);
  ASSENT_CHECK(signed_ok != nullptr);
  unsigned char text[2 * EVP_MAX_MD_SIZE];
  EVP_EncodeBlock(text, digest, static_cast<int>(digest_bytes));
  return Concat({"v1,", reinterpret_cast<const char*>(text)});
}

}  // namespace assent::outbox
