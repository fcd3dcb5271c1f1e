// The driver's interface to one coordinator.
#pragma once

#include <string>

#include "base/clock.h"
#include "link/messages.h"

namespace assent::agent {

// Dials its target once SetHello has been called, and again whenever the connection ends. The
// driver hears LinkWelcomed, then LinkSaid, then LinkDown; nothing of a connection that was not
// welcomed. Never blocks on the network.
class CoordinatorLink {
 public:
  virtual ~CoordinatorLink() = default;

  virtual const std::string& target() const = 0;  // "host:port"

  // What to say first on each connection from now on; one that said something else is dialled anew.
  virtual void SetHello(const link::AgentHello& hello) = 0;

  // In order, soon. Dropped if the connection ends first: whatever matters is repeated after the
  // next hello.
  virtual void Send(link::AgentInput said) = 0;

  // Ends the connection if nothing was heard for too long. To be called every now and then.
  virtual void CheckSilence(MonotonicTime now) = 0;

  // Ends the connection, and waits long before dialling again: the two don't belong together.
  virtual void Refuse() = 0;

  // Ends it for good. Events of it may still be on their way.
  virtual void Stop() = 0;
};

class Dialler {
 public:
  virtual ~Dialler() = default;
  // The link lives as long as the dialler does.
  virtual CoordinatorLink* Dial(const std::string& target) = 0;
};

}  // namespace assent::agent
