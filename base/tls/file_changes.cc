#include "base/tls/file_changes.h"

#include <sys/stat.h>

#include <chrono>

namespace assent::tls {
namespace {

constexpr std::chrono::seconds kLookEvery{1};

// The time of the last status change also shows a copy that keeps the modification time.
std::string MarkOf(const std::string& file) {
  struct stat found {};
  if (file.empty() || ::stat(file.c_str(), &found) != 0) found = {};
  return std::to_string(found.st_ino) + "/" + std::to_string(found.st_size) + "/" +
         std::to_string(found.st_ctim.tv_sec) + "." + std::to_string(found.st_ctim.tv_nsec) + " ";
}

}  // namespace

bool FileChanges::Changed() {
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (!marks_.empty() && now - looked_ < kLookEvery) return false;
  looked_ = now;
  const std::string marks =
      MarkOf(files_.ca_file) + MarkOf(files_.cert_file) + MarkOf(files_.key_file);
  return std::exchange(marks_, marks) != marks;
}

}  // namespace assent::tls
