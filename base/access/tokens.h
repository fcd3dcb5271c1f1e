// Transaction tokens. A token is the gtrid, packed into one block and encrypted with AES-128. That
// is a MAC for fixed-length input, which any server can verify without state.
#pragma once

#include <openssl/types.h>

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/mutex.h"

namespace assent::access {

std::string NewSecret();
// SHA-256, in hexadecimal.
std::string DigestOf(std::string_view text);

// Thread-safe.
class Tokens {
 public:
  explicit Tokens(std::string_view secret);
  ~Tokens();
  Tokens(const Tokens&) = delete;
  Tokens& operator=(const Tokens&) = delete;

  std::string Of(const Gtrid& gtrid) const EXCLUDES(mutex_);
  bool Verify(const Gtrid& gtrid, std::string_view token) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  EVP_CIPHER_CTX* const cipher_;
};

}  // namespace assent::access
