#include "client/internal/transport/credentials.h"

#include <cstdio>

#include "base/mutex.h"
#include "base/rpc/credentials.h"
#include "base/socket/stream.h"
#include "base/tls/context.h"
#include "base/tls/file_changes.h"

namespace assent::client::internal {

class Credentials::Files {
 public:
  struct Loaded {
    std::shared_ptr<grpc::ChannelCredentials> grpc;
    std::shared_ptr<SSL_CTX> direct;
  };

  explicit Files(tls::TlsFiles paths) : paths_(std::move(paths)) {}

  bool empty() const { return paths_.empty(); }

  Status Load() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return LoadIfChanged();
  }

  Loaded Current() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    const Status loaded = empty() ? Ok() : LoadIfChanged();
    if (!loaded.ok() && std::exchange(logged_, loaded.message()) != loaded.message()) {
      std::fprintf(stderr, "libassent: the previous certificate remains in use: %s\n",
                   loaded.message().c_str());
    }
    return loaded_;
  }

 private:
  Status LoadIfChanged() REQUIRES(mutex_) {
    if (!changes_.Changed()) return Ok();
    auto grpc = rpc::ChannelCredentials(paths_);
    if (!grpc.ok()) {
      changes_.Repeat();
      return grpc.status();
    }
    logged_.clear();
    loaded_ = {.grpc = *std::move(grpc), .direct = nullptr};
    if (empty()) return Ok();
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    if (context == nullptr) return Ok();
    net::PrepareTlsContext(*context);
    if (tls::ConfigureContext(*context, paths_, tls::Side::kClient).ok()) loaded_.direct = context;
    return Ok();
  }

  const tls::TlsFiles paths_;
  Mutex mutex_;
  tls::FileChanges changes_ GUARDED_BY(mutex_){paths_};
  Loaded loaded_ GUARDED_BY(mutex_);
  std::string logged_ GUARDED_BY(mutex_);  // The error since the last successful load.
};

Result<Credentials> Credentials::Make(const TlsOptions& tls) {
  auto files = std::make_shared<Files>(tls::TlsFiles{tls.ca_file, tls.cert_file, tls.key_file});
  if (Status loaded = files->Load(); !loaded.ok()) return InvalidArgument(loaded.message());
  return Credentials(std::move(files));
}

std::shared_ptr<grpc::ChannelCredentials> Credentials::ForGrpc() const {
  return files_->Current().grpc;
}

std::shared_ptr<SSL_CTX> Credentials::ForDirect() const { return files_->Current().direct; }

bool Credentials::uses_tls() const { return !files_->empty(); }

}  // namespace assent::client::internal
