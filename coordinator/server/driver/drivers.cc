#include "coordinator/server/driver/drivers.h"

#include <charconv>
#include <map>
#include <utility>

#include "coordinator/core/key_home.h"

namespace assent::coordinator {

Drivers::Drivers(Driver& first) {
  first.Attach(*this);
  drivers_[0].store(&first, std::memory_order_release);
}

void Drivers::SetLayout(const GroupLayout& layout, uint32_t added) {
  open_.store(layout.open, std::memory_order_release);
  count_.store(added, std::memory_order_release);
  for (Driver* driver : all()) driver->PostAndWake(LayoutTold{layout});
}

std::vector<Driver*> Drivers::all() const {
  std::vector<Driver*> found;
  for (uint32_t group = 0; group < count(); ++group) {
    if (Driver* driver = Find(group)) found.push_back(driver);
  }
  return found;
}

Driver& Drivers::Of(const Gtrid& gtrid) const {
  if (gtrid.group == 0 || count() == 1) return first();
  Driver* driver = Find(gtrid.group);
  return driver == nullptr ? first() : *driver;
}

Driver& Drivers::ForBegin(const std::string& client_key) {
  const uint32_t groups = open();
  if (groups == 1) return first();
  if (!client_key.empty()) {
    Driver* home = Find(HomeOf(client_key, groups));
    return home == nullptr ? first() : *home;
  }
  Driver* driver = Beginning(turn_.load(std::memory_order_relaxed));
  if (driver == nullptr || driver->metrics().live.value() >= kTogether) driver = NextTurn();
  return driver == nullptr ? first() : *driver;
}

Driver* Drivers::Beginning(uint32_t group) const {
  Driver* driver = group < open() ? Find(group) : nullptr;
  return driver != nullptr && driver->metrics().begins.value() != 0 ? driver : nullptr;
}

// No group gets two turns in a row, since a paused or stalled one is always the least loaded.
Driver* Drivers::NextTurn() {
  const uint32_t groups = open();
  const uint32_t last = turn_.load(std::memory_order_relaxed);
  Driver* best = nullptr;
  uint32_t chosen = last;
  for (uint32_t step = 1; step <= groups; ++step) {
    const uint32_t group = (last + step) % groups;
    Driver* driver = Beginning(group);
    if (driver == nullptr || group == last) continue;
    if (best != nullptr && driver->metrics().live.value() >= best->metrics().live.value()) continue;
    best = driver;
    chosen = group;
  }
  if (best == nullptr) return Beginning(last);
  turn_.store(chosen, std::memory_order_relaxed);
  return best;
}

Result<Driver*> Drivers::Named(const std::string& text) const {
  uint32_t group = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, group);
  if (error != std::errc() || stop != end || text.empty() || group >= count()) {
    return InvalidArgument("group '" + text + "': this cluster has groups 0 to " +
                           std::to_string(count() - 1));
  }
  Driver* driver = Find(group);
  if (driver == nullptr) {
    return Unavailable("group " + text + " is being opened at this coordinator: retry");
  }
  return driver;
}

void Drivers::PassOn(std::vector<Gid>& finished, const Driver& own,
                     const access::Permit& permit) const {
  if (count() == 1 || finished.empty()) return;
  std::map<Driver*, std::vector<Gid>> others;
  std::erase_if(finished, [&](Gid& gid) {
    Driver& driver = Of(gid.gtrid);
    if (&driver == &own) return false;
    others[&driver].push_back(std::move(gid));
    return true;
  });
  for (auto& [driver, gids] : others) {
    driver->TryPost(ReportCall{
        .gids = std::move(gids), .reply = [](const Answer<ReportAnswer>&) {}, .permit = permit});
  }
}

Driver& Drivers::Divide(ReportCall& call) const {
  if (count() == 1) return first();
  std::map<Driver*, ReportCall> parts;
  for (Gid& gid : call.gids) parts[&Of(gid.gtrid)].gids.push_back(std::move(gid));
  for (Gtrid& gtrid : call.unused) parts[&Of(gtrid)].unused.push_back(std::move(gtrid));
  if (call.leaving != 0) {
    for (Driver* driver : all()) parts[driver].leaving = call.leaving;
  }
  if (parts.empty()) return first();
  // Prefer a group that this node leads, or the caller would repeat the whole report elsewhere.
  auto own = parts.begin();
  for (auto it = parts.begin(); it != parts.end(); ++it) {
    if (it->first->metrics().leading.value() != 0) own = it;
  }
  Driver& answers = *own->first;
  for (auto& [driver, part] : parts) {
    part.permit = call.permit;
    if (driver == &answers) continue;
    part.reply = [](const Answer<ReportAnswer>&) {};
    driver->TryPost(std::move(part));
  }
  call = std::move(own->second);
  return answers;
}

// Notes go from group 0 to all other groups, and from those to group 0.
void Drivers::Pass(const NoteHeard& heard) {
  if (heard.group != 0) {
    first().PostAndWake(heard);
    return;
  }
  for (Driver* driver : all()) {
    if (driver != &first()) driver->PostAndWake(heard);
  }
}

const LeftKeys* Drivers::KeysLeftIn(uint32_t group) const {
  const Driver* driver = Find(group);
  return driver == nullptr ? nullptr : &driver->left_keys();
}

void Drivers::Add(uint32_t group, Driver& driver) {
  MutexLock lock(mutex_);
  for (const auto& [connection, client] : clients_) {
    driver.PostAndWake(ClientConnected{.connection = connection, .client = client});
  }
  drivers_.at(group).store(&driver, std::memory_order_release);
}

void Drivers::SetUnreached(std::set<uint64_t> nodes) {
  MutexLock lock(mutex_);
  unreached_ = std::move(nodes);
}

std::set<uint64_t> Drivers::Unreached() {
  MutexLock lock(mutex_);
  return unreached_;
}

void Drivers::NoteConnected(uint64_t connection, uint64_t client) {
  MutexLock lock(mutex_);
  clients_.emplace(connection, client);
  // Includes groups that are open but not yet in all().
  for (uint32_t group = 0; group < kGroupsMax; ++group) {
    Driver* driver = Find(group);
    if (driver == nullptr) continue;
    driver->PostAndWake(ClientConnected{.connection = connection, .client = client});
  }
}

void Drivers::NoteDisconnected(uint64_t connection) {
  MutexLock lock(mutex_);
  clients_.erase(connection);
  for (uint32_t group = 0; group < kGroupsMax; ++group) {
    if (Driver* driver = Find(group)) driver->PostAndWake(ClientDisconnected{connection});
  }
}

}  // namespace assent::coordinator
