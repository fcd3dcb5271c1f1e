// The driver's interface to other agents, to end a three-phase commit without a coordinator.
#pragma once

#include <string>
#include <vector>

#include "link/messages.h"

namespace assent::agent {

class VoterPeers {
 public:
  virtual ~VoterPeers() = default;
  // The agent at `address` ("host:port") answers with VotersReplied, or never. Does not block.
  virtual void Ask(const std::string& address, std::vector<link::VoterAsked> asks) = 0;
};

}  // namespace assent::agent
