// Tracks client liveness. A dead client's undecided transactions are rolled back before their
// deadline, to release their locks early.
#pragma once

#include <cstdint>
#include <functional>
#include <unordered_map>

#include "coordinator/core/transactions/client_liveness.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class AttendingClients {
 public:
  AttendingClients(Node& node, LiveTransactions& live)
      : node_(node), live_(live), liveness_(node.limits().client_grace) {}

  void Take(ClientConnected& event);
  void Take(const ClientDisconnected& event);
  void NoteCleanShutdown(uint64_t client) { liveness_.NoteCleanShutdown(client); }
  bool IsConnected(uint64_t client) const { return liveness_.IsConnected(client); }
  // Checks for expired grace periods.
  void LookForVanished();
  // Ends the calls of Attend.
  void Dismiss(const Refusal& why);

 private:
  struct Connection {
    uint64_t client = 0;
    std::function<void(const Refusal&)> end;
  };

  Node& node_;
  LiveTransactions& live_;
  ClientLiveness liveness_;
  std::unordered_map<uint64_t, Connection> connections_;  // By their number.
};

}  // namespace assent::coordinator
