// Notices when a certificate, its key or a CA file is replaced.
#pragma once

#include <string>
#include <utility>

#include "base/clock.h"
#include "base/tls/files.h"

namespace assent::tls {

// Not thread-safe.
class FileChanges {
 public:
  explicit FileChanges(TlsFiles files) : files_(std::move(files)) {}

  // True at the first call, and after a change. It checks the files at most once a second.
  bool Changed();
  // The next check reports a change, as after an error in reading the files.
  void Repeat() { marks_ = "?"; }

 private:
  const TlsFiles files_;
  std::string marks_;  // Empty before the first call.
  MonotonicTime looked_{};
};

}  // namespace assent::tls
