#include "coordinator/core/transactions/client_liveness.h"

namespace assent::coordinator {

void ClientLiveness::NoteConnected(Client client) {
  State& state = clients_[client];
  ++state.connections;
  state.leaving = false;
  state.missed_at.reset();
}

std::optional<MonotonicTime> ClientLiveness::NoteDisconnected(Client client, MonotonicTime now) {
  auto it = clients_.find(client);
  if (it == clients_.end() || --it->second.connections > 0) return std::nullopt;
  if (it->second.leaving || grace_ == Duration::zero()) {
    clients_.erase(it);
    return std::nullopt;
  }
  return it->second.missed_at = now + grace_;
}

void ClientLiveness::NoteClosedByServer(Client client) {
  auto it = clients_.find(client);
  if (it != clients_.end() && --it->second.connections <= 0) clients_.erase(it);
}

void ClientLiveness::NoteCleanShutdown(Client client) {
  auto it = clients_.find(client);
  if (it == clients_.end()) return;
  if (it->second.connections > 0) {
    it->second.leaving = true;
  } else {
    clients_.erase(it);
  }
}

std::vector<ClientLiveness::Client> ClientLiveness::TakeDeadClients(MonotonicTime now) {
  std::vector<Client> vanished;
  for (auto it = clients_.begin(); it != clients_.end();) {
    const std::optional<MonotonicTime> at = it->second.missed_at;
    if (at && *at <= now) {
      vanished.push_back(it->first);
      it = clients_.erase(it);
    } else {
      ++it;
    }
  }
  return vanished;
}

}  // namespace assent::coordinator
