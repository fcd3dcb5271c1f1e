// The cheapest possible message between two programs: one byte over blocking TCP sockets.
#pragma once

#include <netinet/in.h>

#include "base/socket/fd.h"
#include "base/status.h"

namespace assent::bench {

// These return false if the peer has disconnected.
bool SendByte(const net::Fd& connection, char byte);
bool ReceiveByte(const net::Fd& connection, char* byte);

// A port on loopback.
class BarePort {
 public:
  static Result<BarePort> Open();

  Result<net::Fd> Connect() const;
  // Returns an invalid descriptor after Shut.
  net::Fd Accept() const;
  void Shut() const;
  int fd() const { return listener_.get(); }

 private:
  net::Fd listener_;
  sockaddr_in address_{};
};

}  // namespace assent::bench
