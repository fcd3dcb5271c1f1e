#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <string_view>

#include "base/socket/stream.h"

namespace assent::net {
namespace {

class EitherStream final : public Stream {
 public:
  EitherStream(Fd fd, std::shared_ptr<SSL_CTX> context)
      : number_(fd.get()), fd_(std::move(fd)), context_(std::move(context)) {}

  int fd() const override { return number_; }
  Io Shake() override {
    if (inner_ == nullptr) {
      const std::optional<bool> tls = BeginsWithTls(number_);
      if (!tls) return Io::kBlocked;
      inner_ = *tls ? TlsServerStream(std::move(fd_), *context_) : PlainStream(std::move(fd_));
    }
    return Pass({inner_->Shake()}).io;
  }
  Progress Read(std::span<char> into) override { return Pass(inner_->Read(into)); }
  Progress Write(std::span<const iovec> from) override {
    return inner_ == nullptr ? Progress{} : Pass(inner_->Write(from));
  }
  bool wants_write() const override { return inner_ != nullptr && inner_->wants_write(); }
  bool PeerIs(const std::string& name) const override { return inner_->PeerIs(name); }
  const X509* PeerCertificate() const override { return inner_->PeerCertificate(); }

 private:
  Progress Pass(Progress progress) {
    if (progress.io == Io::kClosed) Close(inner_->why());
    return progress;
  }

  const int number_;
  Fd fd_;  // Until inner_ takes it.
  const std::shared_ptr<SSL_CTX> context_;
  std::unique_ptr<Stream> inner_;
};

}  // namespace

std::optional<bool> BeginsWithTls(int socket) {
  constexpr std::string_view kHandshakeRecord = "\x16\x03";
  std::array<char, kHandshakeRecord.size()> first{};
  const ssize_t bytes = ::recv(socket, first.data(), first.size(), MSG_PEEK | MSG_DONTWAIT);
  if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  return bytes > 0 &&
         kHandshakeRecord.starts_with(std::string_view(first.data(), static_cast<size_t>(bytes)));
}

std::unique_ptr<Stream> TlsOrPlainServerStream(Fd fd, std::shared_ptr<SSL_CTX> context) {
  return std::make_unique<EitherStream>(std::move(fd), std::move(context));
}

}  // namespace assent::net
