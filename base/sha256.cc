#include "base/sha256.h"

#include <openssl/evp.h>

#include "base/check.h"

namespace assent {

std::array<uint8_t, 32> Sha256(std::string_view bytes) {
  static const EVP_MD* const kAlgorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::array<uint8_t, 32> digest{};
  ASSENT_CHECK(
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, kAlgorithm, nullptr) == 1);
  return digest;
}

}  // namespace assent
