#include "coordinator/server/transactions/attending_clients.h"

#include <utility>

namespace assent::coordinator {

void AttendingClients::Take(ClientConnected& event) {
  if (event.end && !node_.Ready()) return event.end(node_.NotLeading());
  // The connection is already known if another group on this node kept it open.
  if (!connections_.contains(event.connection)) liveness_.NoteConnected(event.client);
  if (event.kept) event.kept();
  connections_[event.connection] = {event.client, std::move(event.end)};
}

void AttendingClients::Take(const ClientDisconnected& event) {
  const auto gone = connections_.extract(event.connection);
  if (gone.empty()) return;  // It was refused, or dismissed.
  if (const auto due = liveness_.NoteDisconnected(gone.mapped().client, node_.now())) {
    node_.timers().Add(*due, [this] { LookForVanished(); });
  }
}

void AttendingClients::LookForVanished() {
  for (const uint64_t client : liveness_.TakeDeadClients(node_.now())) live_.ClientVanished(client);
}

void AttendingClients::Dismiss(const Refusal& why) {
  std::erase_if(connections_, [&](const auto& one) {
    const Connection& connection = one.second;
    if (!connection.end) return false;
    liveness_.NoteClosedByServer(connection.client);
    connection.end(why);
    return true;
  });
}

}  // namespace assent::coordinator
