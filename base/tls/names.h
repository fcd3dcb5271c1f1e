// Compares a server's certificate with the names under which the server is reached.
#pragma once

#include <optional>
#include <string>

#include "base/tls/files.h"

namespace assent::tls {

// The problem, with its remedy, if the certificate does not cover `host`, which comes from
// `option`. Nothing for a wildcard address, or without a readable certificate: CheckTlsFiles
// reports that.
std::optional<std::string> WhyNotCovered(const TlsFiles& files, const std::string& option,
                                         const std::string& host);

}  // namespace assent::tls
