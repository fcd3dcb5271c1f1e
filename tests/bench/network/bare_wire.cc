#include "tests/bench/network/bare_wire.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <string>
#include <system_error>

namespace assent::bench {
namespace {

Status PortFailed(const std::string& what) {
  return Unavailable(what + " on loopback: " + std::generic_category().message(errno));
}

net::Fd WithoutDelay(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return net::Fd(socket);
}

}  // namespace

bool SendByte(const net::Fd& connection, char byte) {
  return ::send(connection.get(), &byte, 1, MSG_NOSIGNAL) == 1;
}

bool ReceiveByte(const net::Fd& connection, char* byte) {
  return ::recv(connection.get(), byte, 1, 0) == 1;
}

Result<BarePort> BarePort::Open() {
  BarePort port;
  port.listener_ = net::Fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  port.address_.sin_family = AF_INET;
  port.address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(&port.address_);
  socklen_t size = sizeof port.address_;
  if (::bind(port.fd(), address, size) != 0 || ::listen(port.fd(), SOMAXCONN) != 0 ||
      ::getsockname(port.fd(), address, &size) != 0) {
    return PortFailed("listening");
  }
  return port;
}

Result<net::Fd> BarePort::Connect() const {
  net::Fd connection = WithoutDelay(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const auto* address = reinterpret_cast<const sockaddr*>(&address_);
  if (::connect(connection.get(), address, sizeof address_) != 0) return PortFailed("connecting");
  return connection;
}

net::Fd BarePort::Accept() const {
  return WithoutDelay(::accept4(fd(), nullptr, nullptr, SOCK_CLOEXEC));
}

void BarePort::Shut() const { ::shutdown(fd(), SHUT_RDWR); }

}  // namespace assent::bench
