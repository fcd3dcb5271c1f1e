#include "base/tls/names.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "base/read_file.h"

namespace assent::tls {
namespace {

bool Covers(X509* certificate, const std::string& host) {
  constexpr int kNotAnAddress = -2;
  const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address != kNotAnAddress) return as_address == 1;
  return X509_check_host(certificate, host.data(), host.size(),
                         X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) == 1;
}

}  // namespace

std::optional<std::string> WhyNotCovered(const TlsFiles& files, const std::string& option,
                                         const std::string& host) {
  if (files.cert_file.empty() || host.empty() || host == "*" || host == "0.0.0.0" || host == "::")
    return std::nullopt;
  const Result<std::string> pem = ReadFile("tls_cert_file", files.cert_file);
  if (!pem.ok()) return std::nullopt;
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(pem->data(), static_cast<int>(pem->size())), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  const bool uncovered = certificate != nullptr && !Covers(certificate.get(), host);
  ERR_clear_error();
  if (!uncovered) return std::nullopt;
  return "the certificate " + files.cert_file + " does not cover " + host + " (" + option +
         "), so connections that verify this name fail; issue it again with --host " + host +
         ", or change " + option;
}

}  // namespace assent::tls
