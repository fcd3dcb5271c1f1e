#include "base/tls/renewed_files.h"

#include <utility>

#include "base/log/log.h"

namespace assent::tls {

RenewedFiles::RenewedFiles(TlsFiles files, Side side) : files_(std::move(files)), side_(side) {}

std::optional<Pem> RenewedFiles::News() {
  MutexLock lock(mutex_);
  if (!changes_.Changed()) return std::nullopt;
  const bool first = std::exchange(first_, false);
  Result<Pem> pem = LoadTlsFiles(files_, side_);
  if (!pem.ok()) {
    LogWarning("certificate_not_renewed", {{"error", pem.status().message()},
                                           {"effect", "the previous certificate remains in use"}});
    return std::nullopt;
  }
  if (!first) LogInfo("certificate_renewed", {{"file", files_.cert_file}});
  return *std::move(pem);
}

}  // namespace assent::tls
