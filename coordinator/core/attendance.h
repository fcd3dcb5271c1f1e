// Which clients are there, and which have vanished: a process that dies closes its connections, and
// who lives comes back. Pure: told what happened, it answers who is gone.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace assent::coordinator {

class Attendance {
 public:
  // The random number that a client has given itself.
  using Client = uint64_t;

  // A client that is missing for `grace` has vanished; zero: none ever has.
  explicit Attendance(Duration grace) : grace_(grace) {}

  // One more connection of it.
  void Came(Client client);
  // One of them has ended. If it was the last: when to call TakeVanished.
  std::optional<MonotonicTime> Went(Client client, MonotonicTime now);
  // As Went, where this node has ended it.
  void Dismissed(Client client);
  // It will not be missed, unless it comes again.
  void SaidGoodbye(Client client);

  bool IsConnected(Client client) const {
    const auto it = clients_.find(client);
    return it != clients_.end() && it->second.connections > 0;
  }

  // Each is told once, and is a stranger from then on.
  std::vector<Client> TakeVanished(MonotonicTime now);

 private:
  struct State {
    int connections = 0;
    bool leaving = false;
    std::optional<MonotonicTime> missed_at{};  // When it will have vanished.
  };

  const Duration grace_;
  std::unordered_map<Client, State> clients_;
};

}  // namespace assent::coordinator
