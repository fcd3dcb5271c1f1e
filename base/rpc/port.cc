#include "base/rpc/port.h"

#include <grpcpp/server_posix.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "base/log/log.h"
#include "base/net/address.h"
#include "base/socket/descriptors.h"
#include "base/socket/sockets.h"
#include "base/socket/stream.h"

namespace assent::rpc {
namespace {

// A client that is silent this long may be waiting for the server, so it is handed to gRPC.
constexpr std::chrono::seconds kFirstByteWithin{1};
// Every client sends this much without waiting for the server: the HTTP/2 preface and a frame
// header. A TLS ClientHello and the hello of a direct connection are longer.
constexpr size_t kOpeningBytes = 33;
constexpr std::chrono::seconds kOpeningWithin{10};
// While descriptors or memory are used up.
constexpr int kAcceptPauseMs = 100;
// As on gRPC's own ports (grpc_set_socket_tcp_user_timeout in its source).
constexpr int kUnacknowledgedMs = 20'000;

void SetOption(int socket, int level, int option, int value) {
  ::setsockopt(socket, level, option, &value, sizeof value);
}

// Invalid: see errno.
net::Fd ListenAt(const net::SocketAddress& address) {
  const int family = address.storage.ss_family;
  net::Fd socket(::socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.valid()) return socket;
  if (family != AF_UNIX) SetOption(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (family == AF_INET6) SetOption(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address.storage), address.length) ==
          0 &&
      ::listen(socket.get(), SOMAXCONN) == 0) {
    return socket;
  }
  const int error = errno;
  socket.Reset();
  errno = error;
  return socket;
}

// As AddressIn of gRPC's peer, which shows an IPv4-mapped address as IPv4.
std::string AsGrpcWrites(const net::SocketAddress& address) {
  constexpr std::string_view kMapped = "[::ffff:";
  std::string text = net::ToString(address);
  if (text.starts_with(kMapped)) text.erase(text.find(']'), 1).erase(0, kMapped.size());
  return text;
}

// The port is at the same offset in both families.
in_port_t& PortIn(net::SocketAddress& address) {
  return reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port;
}

// As gRPC does: at each address of a name that this machine has, and for either wildcard in both
// families.
std::vector<net::Fd> ListenAtAll(const net::HostPort& at, int* number) {
  std::vector<std::string> hosts = {at.host};
  if (at.host == "0.0.0.0" || at.host == "::") hosts = {"::", "0.0.0.0"};
  std::vector<net::Fd> sockets;
  in_port_t chosen = 0;
  for (const std::string& host : hosts) {
    auto addresses = net::Resolve(host, at.port, /*numeric_only=*/false);
    if (!addresses.ok() || !sockets.empty()) continue;
    for (net::SocketAddress& address : *addresses) {
      if (chosen != 0) PortIn(address) = chosen;
      net::Fd socket = ListenAt(address);
      if (!socket.valid()) continue;
      ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address.storage), &address.length);
      chosen = PortIn(address);
      sockets.push_back(std::move(socket));
    }
  }
  *number = ntohs(chosen);
  return sockets;
}

}  // namespace

Result<std::unique_ptr<Port>> Port::Open(const Listener& listener, grpc::ServerBuilder& builder) {
  const std::string& address = listener.address;
  if (Status free = CheckCanListen(listener.option, address, listener.has_tls); !free.ok()) {
    return free;
  }
  std::unique_ptr<Port> port(new Port);
  if (address.starts_with(net::kUnixScheme)) {
    const net::SocketAddress at = net::UnixAddress(address);
    const std::string path = net::UnixPath(address);
    ::unlink(path.c_str());  // No server is listening there.
    if (net::Fd socket = ListenAt(at); socket.valid()) {
      port->listeners_.push_back(std::move(socket));
      port->path_ = path;
    }
  } else {
    port->listeners_ = ListenAtAll(*net::SplitHostPort(address), &port->number_);
  }
  if (port->listeners_.empty()) {
    return FailedPrecondition(listener.option + " " + address +
                              ": cannot listen: " + std::generic_category().message(errno));
  }
  port->connections_ = listener.connections;
  if (port->path_.empty()) {
    constexpr auto kFromFd =
        grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD;
    port->acceptor_ =
        builder.experimental().AddExternalConnectionAcceptor(kFromFd, listener.credentials);
    if (listener.has_tls && listener.also_plaintext) {
      port->plaintext_acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
          kFromFd, grpc::InsecureServerCredentials());
    }
  }
  return port;
}

void Port::Start(grpc::Server& server, Others others) {
  server_ = &server;
  others_ = std::move(others);
  stop_ = net::Fd(eventfd(0, EFD_CLOEXEC));
  const auto watch = [this](int fd) { return epoll_.Add(fd, EPOLLIN, static_cast<uint64_t>(fd)); };
  ASSENT_CHECK(watch(stop_.get()));
  for (const net::Fd& listener : listeners_) ASSENT_CHECK(watch(listener.get()));
  thread_ = std::thread([this] { Run(); });
}

Port::~Port() {
  if (!path_.empty()) ::unlink(path_.c_str());
  if (!thread_.joinable()) return;
  eventfd_write(stop_.get(), 1);
  thread_.join();
}

void Port::Run() {
  std::array<epoll_event, 64> room{};
  MonotonicTime next_look = MonotonicTime::max();
  while (true) {
    for (const epoll_event& event : epoll_.Wait(room, next_look)) {
      const int fd = static_cast<int>(event.data.u64);
      if (fd == stop_.get()) return;
      if (const auto it = unsorted_.find(fd); it != unsorted_.end()) {
        if (Sort(it->second)) unsorted_.erase(it);
      } else if (std::ranges::count(listeners_, fd, &net::Fd::get) > 0) {
        Accept(fd);
      }
    }
    const MonotonicTime now = std::chrono::steady_clock::now();
    if (now < next_look && next_look != MonotonicTime::max()) continue;
    HandOnSilent(now);
    next_look = unsorted_.empty() ? MonotonicTime::max() : now + kFirstByteWithin;
  }
}

void Port::Accept(int listener) {
  net::SocketAddress from;
  bool exhausted = false;
  net::Fd socket = net::Accept(listener, &from, &exhausted);
  if (exhausted) {
    pollfd stop{.fd = stop_.get(), .events = POLLIN, .revents = 0};
    ::poll(&stop, 1, kAcceptPauseMs);
  }
  const int fd = socket.get();
  if (fd < 0) return;
  if (path_.empty()) SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs);
  const MonotonicTime now = std::chrono::steady_clock::now();
  const net::DescriptorBudget budget = net::BudgetAt(fd);
  if (!MakeRoom(budget.waiting_max) && budget.reserved) {
    if (now < next_warning_) return;
    next_warning_ = now + std::chrono::minutes(1);
    LogWarning("connection_refused",
               {{"problem", "too many open files: raise LimitNOFILE or ulimit -n"}});
    return;
  }
  // Edge-triggered, because Sort leaves the bytes in the socket.
  if ((budget.plentiful && !others_.take && plaintext_acceptor_ == nullptr) ||
      !epoll_.Add(fd, EPOLLIN | EPOLLET, static_cast<uint64_t>(fd))) {
    return HandToGrpc(std::move(socket));
  }
  unsorted_[fd] = {.socket = std::move(socket),
                   .until = now + (budget.plentiful ? kFirstByteWithin : kOpeningWithin),
                   .on_probation = !budget.plentiful};
}

bool Port::MakeRoom(size_t limit) {
  bool closed = false;
  while (unsorted_.size() >= limit) {
    const auto oldest =
        std::ranges::min_element(unsorted_, {}, [](const auto& one) { return one.second.until; });
    if (!Sort(oldest->second)) {
      epoll_.Remove(oldest->first);
      closed = true;
    }
    unsorted_.erase(oldest);
  }
  return closed;
}

bool Port::Sort(Unsorted& connection) {
  net::Fd& socket = connection.socket;
  std::array<char, kOpeningBytes> opening{};
  const ssize_t bytes = ::recv(socket.get(), opening.data(), opening.size(), MSG_PEEK);
  if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  if (connection.on_probation && bytes > 0 && bytes < std::ssize(opening)) return false;
  epoll_.Remove(socket.get());
  if (bytes <= 0) return true;  // Only a port check.
  if (!others_.take || opening[0] != others_.first_byte) {
    HandToGrpc(std::move(socket));
  } else if (::recv(socket.get(), opening.data(), 1, 0) == 1) {
    others_.take(std::move(socket));
  }
  return true;
}

void Port::HandOnSilent(MonotonicTime now) {
  for (auto it = unsorted_.begin(); it != unsorted_.end();) {
    if (now < it->second.until) {
      ++it;
      continue;
    }
    if (Unsorted& connection = it->second; !Sort(connection)) {
      epoll_.Remove(connection.socket.get());
      if (!connection.on_probation) HandToGrpc(std::move(connection.socket));
    }
    it = unsorted_.erase(it);
  }
}

void Port::HandToGrpc(net::Fd socket) {
  if (acceptor_ == nullptr) {
    if (connections_ != nullptr)
      connections_->AddUnidentified(socket.get(), std::to_string(socket.get()));
    return grpc::AddInsecureChannelFromFd(server_, socket.Release());
  }
  // gRPC logs an error for a connection that has been reset meanwhile.
  net::SocketAddress peer{.length = sizeof peer.storage};
  if (::getpeername(socket.get(), reinterpret_cast<sockaddr*>(&peer.storage), &peer.length) != 0)
    return;
  if (connections_ != nullptr) connections_->AddUnidentified(socket.get(), AsGrpcWrites(peer));
  const bool plaintext =
      plaintext_acceptor_ != nullptr && !net::BeginsWithTls(socket.get()).value_or(true);
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
  connection.listener_fd = listeners_.front().get();
  connection.fd = socket.Release();
  (plaintext ? plaintext_acceptor_ : acceptor_)->HandleNewConnection(&connection);
}

}  // namespace assent::rpc
