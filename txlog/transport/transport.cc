#include "txlog/transport/transport.h"

#include <atomic>
#include <set>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/net/address.h"
#include "base/random.h"
#include "base/tls/renewed_context.h"
#include "txlog/transport/engine.h"
#include "txlog/transport/shared.h"

namespace assent::txlog {
namespace {

Status CheckOptions(const TransportOptions& options) {
  const tls::TlsFiles& files = options.tls;
  if (!files.empty() && files.ca_file.empty()) {
    return FailedPrecondition(
        "tls_ca_file is required so that the nodes of a group can verify each other");
  }
  if (options.cluster_uuid.empty() || options.cluster_uuid.size() > 64) {
    return InvalidArgument("cluster_uuid \"" + options.cluster_uuid + "\": must be 1 to 64 bytes");
  }
  if (options.member == 0) return InvalidArgument("member 0: the id must be at least 1");
  if (options.queue_bytes_max < options.message_bytes_max + 1024 ||
      options.message_bytes_max < kHandshakeBytesMax ||
      options.message_bytes_max > (size_t{1} << 30)) {
    return InvalidArgument(
        "message_bytes_max " + std::to_string(options.message_bytes_max) + " and queue_bytes_max " +
        std::to_string(options.queue_bytes_max) +
        ": the message limit must be 4 KiB to 1 GiB, and the queue limit at least 1 KiB larger");
  }
  if (options.heartbeat_interval.count() <= 0 ||
      options.silence_max < 2 * options.heartbeat_interval || options.greeting_max.count() <= 0 ||
      options.backoff_min.count() <= 0 || options.backoff_max < options.backoff_min) {
    return InvalidArgument(
        "durations must be positive, silence_max at least twice heartbeat_interval, and "
        "backoff_max at least backoff_min");
  }
  if (!files.empty() && options.accept_strangers && options.stranger_certificate_name.empty()) {
    return InvalidArgument("with TLS, accept_strangers requires stranger_certificate_name");
  }
  if (options.listen.starts_with("unix:")) {
    return InvalidArgument(options.listen_option + " \"" + options.listen +
                           "\": other nodes cannot reach a Unix socket; use HOST:PORT");
  }
  return net::CheckCanListen(options.listen_option, options.listen, !files.empty());
}

Status CheckPeers(const TransportOptions& options, const std::vector<Peer>& peers) {
  std::set<MemberId> members;
  for (const Peer& peer : peers) {
    const std::string name =
        "member " + std::to_string(peer.member) + " at \"" + peer.address + "\"";
    if (peer.member == 0 || peer.member == options.member) {
      return InvalidArgument(name + ": the id is " +
                             (peer.member == 0 ? "invalid" : "this node's own"));
    }
    if (!members.insert(peer.member).second) return InvalidArgument(name + ": listed twice");
    const auto at = net::SplitHostPort(peer.address);
    if (!at || std::stoi(at->port) == 0) {
      return InvalidArgument(
          name + ": invalid address; use HOST:PORT with a port of 1 to 65535, or [IPv6]:PORT");
    }
    if (!options.tls.required() && !net::IsLoopback(at->host)) {
      return FailedPrecondition(name +
                                ": a member on another machine requires a TLS certificate; set "
                                "tls_cert_file, tls_key_file and tls_ca_file");
    }
  }
  return Ok();
}

}  // namespace

class Transport::Impl {
 public:
  Impl(TransportOptions options, TransportHandler& handler)
      : shared_(std::move(options), handler) {}
  ~Impl() {
    if (!thread_.joinable()) return;
    engine_->Stop();
    thread_.join();
  }

  Status Start() {
    const TransportOptions& options = shared_.options;
    if (!options.tls.empty()) {
      auto context =
          tls::RenewedContext::Make(options.tls, tls::Side::kServer, &net::PrepareTlsContext);
      if (!context.ok()) return context.status();
      shared_.tls = std::move(*context);
    }
    Result<net::ListeningSocket> listening = net::Listen(options.listen_option, options.listen);
    if (!listening.ok()) return listening.status();
    port_ = listening->port;
    engine_ = std::make_unique<Engine>(shared_, std::move(*listening));
    engine_->SetPeers(options.peers);
    thread_ = std::thread([this] { engine_->Run(); });
    return Ok();
  }

  Status SetPeers(std::vector<Peer> peers) {
    if (Status s = CheckPeers(shared_.options, peers); !s.ok()) return s;
    engine_->SetPeers(std::move(peers));
    return Ok();
  }

  SendResult Send(MemberId to, Message message) {
    bool wake = false;
    const SendResult result = shared_.outboxes.Push(to, std::move(message), &wake);
    if (wake) shared_.poller.waker()->Wake();
    return result;
  }

  SendResult Queue(MemberId to, Message message) {
    bool wake = false;
    const SendResult result = shared_.outboxes.Push(to, std::move(message), &wake);
    if (wake) wake_owed_.store(true);
    return result;
  }

  void Flush() {
    if (wake_owed_.exchange(false) && !engine_->SendInItsPlace()) shared_.poller.waker()->Wake();
  }

  void Resume() {
    if (shared_.owner_full.exchange(false)) engine_->Resume();
  }

  const Shared& shared() const { return shared_; }
  uint16_t port() const { return port_; }

 private:
  Shared shared_;
  std::atomic<bool> wake_owed_ = false;
  uint16_t port_ = 0;
  std::unique_ptr<Engine> engine_;
  std::thread thread_;
};

Transport::Transport(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Transport::~Transport() = default;

Result<std::unique_ptr<Transport>> Transport::Start(const TransportOptions& options,
                                                    TransportHandler& handler) {
  if (Status s = CheckOptions(options); !s.ok()) return s;
  if (Status s = CheckPeers(options, options.peers); !s.ok()) return s;
  TransportOptions complete = options;
  if (complete.advertise.empty()) complete.advertise = complete.listen;
  if (complete.incarnation == 0) complete.incarnation = SystemRandom64();
  auto impl = std::make_unique<Impl>(std::move(complete), handler);
  if (Status s = impl->Start(); !s.ok()) return s;
  return std::unique_ptr<Transport>(new Transport(std::move(impl)));
}

Status Transport::SetPeers(std::vector<Peer> peers) { return impl_->SetPeers(std::move(peers)); }
SendResult Transport::Send(MemberId to, Message message) {
  return impl_->Send(to, std::move(message));
}
SendResult Transport::Queue(MemberId to, Message message) {
  return impl_->Queue(to, std::move(message));
}
void Transport::Flush() { impl_->Flush(); }
void Transport::Resume() { impl_->Resume(); }
uint16_t Transport::port() const { return impl_->port(); }
uint64_t Transport::incarnation() const { return impl_->shared().us.incarnation; }
const TransportMetrics& Transport::counters() const { return impl_->shared().metrics; }

}  // namespace assent::txlog
