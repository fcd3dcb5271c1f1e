// Tracks client liveness. A process that dies closes its connections, and a live one reconnects.
// Pure: it takes connection events and reports the dead clients.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace assent::coordinator {

class ClientLiveness {
 public:
  // A random id chosen by the client.
  using Client = uint64_t;

  // A client that stays disconnected for `grace` is declared dead. Zero disables this.
  explicit ClientLiveness(Duration grace) : grace_(grace) {}

  // The client opened a connection.
  void NoteConnected(Client client);
  // A connection closed. If a grace period starts, returns when to call TakeDeadClients.
  std::optional<MonotonicTime> NoteDisconnected(Client client, MonotonicTime now);
  // Like NoteDisconnected, but this node closed the connection, so no grace period starts.
  void NoteClosedByServer(Client client);
  // The client reported a clean shutdown. It is not declared dead unless it connects again.
  void NoteCleanShutdown(Client client);

  bool IsConnected(Client client) const {
    const auto it = clients_.find(client);
    return it != clients_.end() && it->second.connections > 0;
  }

  // Returns the dead clients and forgets them, so each is reported once.
  std::vector<Client> TakeDeadClients(MonotonicTime now);

 private:
  struct State {
    int connections = 0;
    bool leaving = false;
    std::optional<MonotonicTime> missed_at{};  // When it will be declared dead.
  };

  const Duration grace_;
  std::unordered_map<Client, State> clients_;
};

}  // namespace assent::coordinator
