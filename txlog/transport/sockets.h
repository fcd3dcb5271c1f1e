// What the transport takes from base/socket.
#pragma once

#include "base/socket/fd.h"
#include "base/socket/sockets.h"
#include "base/socket/stream.h"

namespace assent::txlog {

using net::Accept;
using net::ConnectResult;
using net::Fd;
using net::Listen;
using net::ListeningSocket;
using net::Resolve;
using net::SocketAddress;
using net::Stream;

}  // namespace assent::txlog
