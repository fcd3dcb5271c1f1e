// The files of TLS as they are renewed while the program runs.
#pragma once

#include <optional>

#include "base/mutex.h"
#include "base/status.h"
#include "base/tls/file_changes.h"
#include "base/tls/files.h"

namespace assent::tls {

// Thread-safe.
class RenewedFiles {
 public:
  RenewedFiles(TlsFiles files, Side side);

  // What the files hold when they have changed since the last call, and at the first. Looks at them
  // at most once a second. As long as they are no good (half of them is renewed, say) there is
  // nothing new, and the log has the problem.
  std::optional<Pem> News() EXCLUDES(mutex_);

  const TlsFiles& files() const { return files_; }
  Side side() const { return side_; }

 private:
  const TlsFiles files_;
  const Side side_;
  Mutex mutex_;
  FileChanges changes_ GUARDED_BY(mutex_){files_};
  bool first_ GUARDED_BY(mutex_) = true;
};

}  // namespace assent::tls
