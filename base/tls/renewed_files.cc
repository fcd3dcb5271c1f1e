#include "base/tls/renewed_files.h"

#include <sys/stat.h>

#include <chrono>
#include <utility>

#include "base/log/log.h"

namespace assent::tls {
namespace {

constexpr std::chrono::seconds kLookEvery{1};

}  // namespace

RenewedFiles::RenewedFiles(TlsFiles files, Side side) : files_(std::move(files)), side_(side) {}

std::string RenewedFiles::Marks() const {
  std::string marks;
  for (const std::string* file : {&files_.ca_file, &files_.cert_file, &files_.key_file}) {
    struct stat found {};
    if (file->empty() || ::stat(file->c_str(), &found) != 0) found = {};
    marks += std::to_string(found.st_ino) + "/" + std::to_string(found.st_size) + "/" +
             std::to_string(found.st_mtim.tv_sec) + "." + std::to_string(found.st_mtim.tv_nsec) +
             " ";
  }
  return marks;
}

std::optional<Pem> RenewedFiles::News() {
  MutexLock lock(mutex_);
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (!marks_.empty() && now - looked_ < kLookEvery) return std::nullopt;
  looked_ = now;
  std::string marks = Marks();
  if (marks == marks_) return std::nullopt;
  const bool first = marks_.empty();
  marks_ = std::move(marks);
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
