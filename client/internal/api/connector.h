// Client::Connect and Agent::Connect with an injected clock.
#pragma once

#include <memory>

#include "client/internal/values/client_clock.h"
#include "client/transaction.h"

namespace assent::client::internal {

class Connector {
 public:
  static Result<Client> ConnectClient(ClientOptions options, std::shared_ptr<ClientClock> clock);
  static Result<Agent> ConnectAgent(AgentOptions options,
                                    const std::shared_ptr<ClientClock>& clock);
};

}  // namespace assent::client::internal
