// PEM files for the TLS tests of destinations.
#pragma once

#include <string>

#include "outbox/destinations/destination.h"
#include "tests/support/network/test_certificate.h"
#include "tests/support/process/temp_dir.h"

namespace assent::outbox {

// Server and client share one certificate, which is for 127.0.0.1 but not for localhost.
struct SampleTls {
  void Apply(DestinationSettings& settings) const {
    settings.tls_ca_file = ca_file;
    settings.tls_cert_file = cert_file;
    settings.tls_key_file = key_file;
  }

  test_support::TempDir dir;
  test_support::TestCertificate authority;
  test_support::TestCertificate leaf{&authority, "IP:127.0.0.1"};
  std::string ca_file = authority.WriteCertificate(dir.File("ca.pem"));
  std::string other_ca_file =
      test_support::TestCertificate().WriteCertificate(dir.File("other.pem"));
  std::string cert_file = leaf.WriteCertificate(dir.File("leaf.pem"));
  std::string key_file = leaf.WriteKey(dir.File("leaf.key"));
};

}  // namespace assent::outbox
