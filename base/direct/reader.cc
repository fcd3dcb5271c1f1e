#include "base/direct/reader.h"

#include <sys/eventfd.h>

#include <array>
#include <utility>

#include "base/check.h"

namespace assent::direct {
namespace {

constexpr size_t kHelloBytesMax = 256;
constexpr std::chrono::seconds kLookEvery{1};

}  // namespace

Reader::Reader(Greet greet)
    : greet_(std::move(greet)), wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  ASSENT_CHECK(epoll_->valid() && epoll_->Add(wake_.get(), EPOLLIN, 0));
  thread_ = std::thread([this] { Run(); });
}

void Reader::Take(std::unique_ptr<net::Stream> stream, bool tls) {
  MutexLock lock(mutex_);
  const uint64_t token = ++last_token_;
  if (stopping_ || !epoll_->Add(stream->fd(), EPOLLIN, token)) return;
  new_.emplace_back(
      token, std::make_shared<Connection>(Connection::Setup{.stream = std::move(stream),
                                                            .tls = tls,
                                                            .server = true,
                                                            .payload_bytes_max = kHelloBytesMax,
                                                            .epoll = epoll_,
                                                            .token = token}));
  eventfd_write(wake_.get(), 1);
}

void Reader::Stop(const grpc::Status& why) {
  {
    MutexLock lock(mutex_);
    if (std::exchange(stopping_, true)) return;
  }
  eventfd_write(wake_.get(), 1);
  thread_.join();
  for (auto& [token, peer] : peers_) peer.connection->End(why);
  peers_.clear();
  greeted_ = 0;
}

void Reader::Run() {
  std::array<epoll_event, 64> room{};
  MonotonicTime next_look{};
  while (true) {
    const std::vector<uint64_t> again = std::exchange(with_more_, {});
    for (const epoll_event& event :
         epoll_->Wait(room, again.empty() ? next_look : MonotonicTime{})) {
      if (event.data.u64 != 0) {
        Serve(event.data.u64);
      } else if (!Adopt()) {
        return;
      }
    }
    for (const uint64_t token : again) Serve(token);
    const MonotonicTime now = std::chrono::steady_clock::now();
    if (now < next_look) continue;
    next_look = now + kLookEvery;
    EndOverdue(now);
  }
}

bool Reader::Adopt() {
  eventfd_t count = 0;
  eventfd_read(wake_.get(), &count);
  const MonotonicTime now = std::chrono::steady_clock::now();
  MutexLock lock(mutex_);
  for (auto& [token, connection] : std::exchange(new_, {})) {
    peers_.emplace(token, Peer{std::move(connection), nullptr, now});
  }
  return !stopping_;
}

void Reader::Serve(uint64_t token) {
  const auto it = peers_.find(token);
  if (it == peers_.end()) return;  // Not adopted yet, or gone.
  Connection& connection = *it->second.connection;
  Hear(it->second, connection.Receive());
  if (connection.closed()) {
    epoll_->Remove(connection.fd());
    if (it->second.handler != nullptr) --greeted_;
    peers_.erase(it);
  } else if (connection.has_more()) {
    with_more_.push_back(token);
  }
}

void Reader::Hear(Peer& peer, const std::vector<Frame>& frames) {
  if (frames.empty()) return;
  for_handler_.clear();
  for (const Frame& frame : frames) {
    if (peer.handler == nullptr) {
      peer.handler = greet_(peer.connection, frame);
      if (peer.handler == nullptr) {
        return peer.connection->End({grpc::NOT_FOUND, "unknown direct connection offer"});
      }
      ++greeted_;
    } else if (frame.kind == Kind::kPing) {
      peer.connection->Add(Kind::kPing, 0, nullptr);
    } else {
      for_handler_.push_back(frame);
    }
  }
  if (!for_handler_.empty()) peer.handler->Take(for_handler_);
  peer.connection->Flush();
}

void Reader::EndOverdue(MonotonicTime now) {
  for (auto& [token, peer] : peers_) {
    const std::optional<MonotonicTime> stalled = peer.connection->StalledSince();
    if ((peer.handler == nullptr && now - peer.came > kHelloPatience) ||
        (stalled && now - *stalled > kStallPatience)) {
      peer.connection->Close({grpc::DEADLINE_EXCEEDED, "timed out waiting for the client"});
    }
  }
}

}  // namespace assent::direct
