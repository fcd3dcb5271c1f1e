#include "base/access/identity.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <ctime>
#include <map>

#include "base/mutex.h"
#include "base/net/local_user.h"
#include "base/visible.h"

namespace assent::access {
namespace {

constexpr size_t kCachedIdentitiesMax = 10'000;

int64_t SecondsOf(const ASN1_TIME* time) {
  tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

class IdentityCache {
 public:
  template <typename Make>
  IdentityPtr Get(std::string_view key, const Make& make) EXCLUDES(mutex_) {
    {
      const MutexLock lock(mutex_);
      if (const auto found = all_.find(key); found != all_.end()) return found->second;
    }
    IdentityPtr made = make();
    const MutexLock lock(mutex_);
    if (all_.size() >= kCachedIdentitiesMax) all_.clear();
    return all_.emplace(key, std::move(made)).first->second;
  }

 private:
  Mutex mutex_;
  std::map<std::string, IdentityPtr, std::less<>> all_ GUARDED_BY(mutex_);
};

std::string TextOfField(const ASN1_STRING* field) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, field);
  std::string text = size > 0 ? std::string(bytes, bytes + size) : "";
  OPENSSL_free(bytes);
  return text;
}

// A name of one kind must not pass for another kind.
void AddName(std::string name, bool is_uri, Identity* to) {
  const bool like_uri = name.find("://") != std::string::npos || name.starts_with("urn:");
  if (name.empty() || !IsVisible(name) || name.starts_with("unix:") || like_uri != is_uri) return;
  to->names.push_back(std::move(name));
}

std::string SerialOfCertificate(const X509* certificate) {
  BIGNUM* number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr);
  char* hex = number == nullptr ? nullptr : BN_bn2hex(number);
  std::string serial = hex == nullptr ? "" : NormalSerial(hex + (hex[0] == '-' ? 1 : 0));
  OPENSSL_free(hex);
  BN_free(number);
  return serial;
}

}  // namespace

std::string Identity::Label() const {
  if (!names.empty()) return names.front();
  return serial.empty() ? "an anonymous caller" : "certificate " + serial;
}

IdentityPtr Anonymous() {
  static const auto* const kAnonymous = new IdentityPtr(std::make_shared<Identity>());
  return *kAnonymous;
}

IdentityPtr OfCertificate(const X509* certificate) {
  if (certificate == nullptr) return Anonymous();
  Identity identity{.serial = SerialOfCertificate(certificate)};
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  std::string name =
      at < 0 ? "" : TextOfField(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  auto* others = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  bool names_host = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(others); ++i) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(others, i), &type));
    names_host = names_host || type == GEN_DNS || type == GEN_IPADD;
    if (type == GEN_URI) AddName(TextOfField(value), /*is_uri=*/true, &identity);
    if (type == GEN_DNS && name.empty()) name = TextOfField(value);
  }
  GENERAL_NAMES_free(others);
  if (!names_host) {
    identity.valid_from = SecondsOf(X509_get0_notBefore(certificate));
    identity.valid_to = SecondsOf(X509_get0_notAfter(certificate));
  }
  AddName(std::move(name), /*is_uri=*/false, &identity);
  ERR_clear_error();
  return std::make_shared<Identity>(std::move(identity));
}

IdentityPtr OfPem(std::string_view pem) {
  static auto* const kCache = new IdentityCache;
  return kCache->Get(pem, [pem] {
    BIO* text = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
    X509* certificate = PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
    IdentityPtr identity = OfCertificate(certificate);
    X509_free(certificate);
    BIO_free(text);
    ERR_clear_error();
    return identity;
  });
}

IdentityPtr OfUnixUser(uint32_t id) {
  static auto* const kCache = new IdentityCache;
  const std::string number = std::to_string(id);
  return kCache->Get(number, [&] {
    return std::make_shared<Identity>(
        Identity{.names = {"unix:" + net::UserName(id), "unix:" + number}});
  });
}

std::string NormalSerial(std::string_view text) {
  if (text.starts_with("0x")) text.remove_prefix(2);
  std::string digits;
  for (const unsigned char c : text) {
    if (c == ':') continue;
    if (std::isxdigit(c) == 0) return "";
    digits += static_cast<char>(std::toupper(c));
  }
  if (!digits.empty()) digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
  return digits;
}

}  // namespace assent::access
