// The authenticated identity of a caller.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace assent::access {

struct Identity {
  // In the order in which a policy matches them. Empty: the caller is anonymous.
  std::vector<std::string> names{};
  std::string serial{};       // Of the certificate, as from NormalSerial.
  bool this_process = false;  // The server itself, which has the role of a node.
  // The validity of a certificate that names no host, in seconds since 1970. Otherwise 0.
  int64_t valid_from = 0;
  int64_t valid_to = 0;

  // For messages.
  std::string Label() const;
};
using IdentityPtr = std::shared_ptr<const Identity>;

// These never return null. A missing or unreadable certificate is anonymous.
IdentityPtr Anonymous();
IdentityPtr OfCertificate(const X509* certificate);
// These two cache their results, and are thread-safe.
IdentityPtr OfPem(std::string_view pem);
IdentityPtr OfUnixUser(uint32_t id);

// Upper-case hexadecimal without colons or leading zeros. Empty if `text` is not a serial number.
std::string NormalSerial(std::string_view text);

}  // namespace assent::access
