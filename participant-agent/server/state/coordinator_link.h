// The driver's interface to one coordinator.
#pragma once

#include <string>

#include "base/clock.h"
#include "link/messages.h"

namespace assent::agent {

// Connects after SetHello, and reconnects whenever the connection ends. The driver receives
// LinkWelcomed, then LinkMessage, then LinkDown, or no event if no welcome arrives. Never blocks on
// the network.
class CoordinatorLink {
 public:
  virtual ~CoordinatorLink() = default;

  virtual const std::string& target() const = 0;  // "host:port"

  // Sets the first message of each connection. Reconnects if a different hello was already sent.
  virtual void SetHello(const link::AgentHello& hello) = 0;

  // Sends asynchronously, in order. The message is dropped if the connection ends first; required
  // messages are resent after the next hello.
  virtual void Send(link::AgentInput said) = 0;

  // Closes the connection if nothing was received for too long. Call periodically.
  virtual void CheckSilence(MonotonicTime now) = 0;

  // Disconnects from a mismatched coordinator, with a long delay before reconnecting.
  virtual void Refuse() = 0;

  // Closes the link permanently. Its events may still be queued.
  virtual void Stop() = 0;
};

class Dialler {
 public:
  virtual ~Dialler() = default;
  // The link lives as long as the dialler does.
  virtual CoordinatorLink* Dial(const std::string& target) = 0;
};

}  // namespace assent::agent
