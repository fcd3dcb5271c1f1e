// Tracks client liveness. A dead client's undecided transactions are rolled back before their
// deadline, to release their locks early.
#pragma once

#include <cstdint>
#include <functional>
#include <unordered_map>

#include "coordinator/core/attendance.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class AttendingClients {
 public:
  AttendingClients(Node& node, LiveTransactions& live)
      : node_(node), live_(live), attendance_(node.limits().client_grace) {}

  void Take(ClientCame& event);
  void Take(const ClientWent& event);
  void SaidGoodbye(uint64_t client) { attendance_.SaidGoodbye(client); }
  bool IsConnected(uint64_t client) const { return attendance_.IsConnected(client); }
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
  Attendance attendance_;
  std::unordered_map<uint64_t, Connection> connections_;  // By their number.
};

}  // namespace assent::coordinator
