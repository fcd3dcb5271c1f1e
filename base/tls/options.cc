// Apart from files.cc, which clients use too: they have no options of this kind.
#include "base/config/options.h"

#include "base/tls/files.h"

namespace assent::tls {

void AddTlsOptions(OptionSet& set, TlsFiles* files) {
  set.Add(
      "tls_ca_file", &files->ca_file,
      "PEM file with the certificates of the authorities that the other side's certificate must "
      "come from. A server that has one refuses clients without a certificate.");
  set.Add("tls_cert_file", &files->cert_file,
          "PEM file with this program's certificate. Without one, nothing listens beyond this "
          "machine's loopback.");
  set.Add("tls_key_file", &files->key_file,
          "PEM file with the certificate's private key, unencrypted; other users must not be able "
          "to read it.");
}

}  // namespace assent::tls
