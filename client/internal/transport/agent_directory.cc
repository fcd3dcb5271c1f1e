#include "client/internal/transport/agent_directory.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "client/internal/transport/coordinators.h"

namespace assent::client::internal {
namespace {

// The resource, if the entry names one, and the address.
std::pair<std::optional<std::string>, std::string> SplitAgentEntry(const std::string& entry) {
  const size_t equals = entry.starts_with("unix:") ? std::string::npos : entry.find('=');
  if (equals == std::string::npos) return {std::nullopt, entry};
  return {entry.substr(0, equals), entry.substr(equals + 1)};
}

}  // namespace

Status CheckAgentEntries(const std::vector<std::string>& entries) {
  for (const std::string& entry : entries) {
    const auto [resource, address] = SplitAgentEntry(entry);
    if (resource && !IsResourceName(*resource)) {
      return InvalidArgument("agent '" + entry + "' must be ADDRESS or RESOURCE=ADDRESS");
    }
    if (Status valid = CheckEndpoint(address, /*unix_allowed=*/true); !valid.ok()) return valid;
  }
  return Ok();
}

AgentDirectory::AgentDirectory(std::shared_ptr<Coordinators> coordinators, AgentOptions options,
                               Credentials credentials)
    : coordinators_(std::move(coordinators)),
      options_(std::move(options)),
      credentials_(std::move(credentials)) {}

ClientClock& AgentDirectory::clock() const { return coordinators_->clock(); }

std::shared_ptr<AgentChoice> AgentDirectory::Cached(const std::string& resource) {
  MutexLock lock(mutex_);
  const auto found = choices_.find(resource);
  return found == choices_.end() ? nullptr : found->second;
}

AgentChoice::Member AgentDirectory::Dial(const std::string& address) const {
  AgentOptions options = options_;
  options.endpoint = address;
  return ShareUntilFork(
      std::make_unique<AgentImpl>(std::move(options), credentials_, coordinators_->shared_clock()));
}

std::shared_ptr<AgentChoice> AgentDirectory::Configured(const std::string& resource) {
  std::vector<std::string> addresses;
  for (const std::string& entry : coordinators_->options().agents) {
    const auto [name, address] = SplitAgentEntry(entry);
    if (name.value_or(resource) == resource) addresses.push_back(address);
  }
  if (addresses.empty()) return nullptr;
  MutexLock lock(mutex_);
  std::shared_ptr<AgentChoice>& choice = choices_[resource];
  if (choice != nullptr) return choice;
  std::vector<AgentChoice::Member> members;
  members.reserve(addresses.size());
  for (const std::string& address : addresses) members.push_back(Dial(address));
  return choice = std::make_shared<AgentChoice>(std::move(members));
}

AgentDirectory::Entry AgentDirectory::Find(const std::string& resource, Deadline deadline) {
  if (auto known = Cached(resource)) return known;
  return Refresh(resource, deadline);
}

AgentDirectory::Entry AgentDirectory::Refresh(const std::string& resource, Deadline deadline) {
  if (auto configured = Configured(resource)) return configured;
  MutexLock lookup(lookup_mutex_);
  if (!looked_up_ || clock().Now() >= *looked_up_ + kLookupInterval) LookUp(deadline);
  const std::shared_ptr<AgentChoice> known = Cached(resource);
  if (!status_.ok()) return known ? Entry(known) : Entry(status_.status());
  const auto& resources = (*status_)->resources();
  const auto listed = std::find_if(resources.begin(), resources.end(),
                                   [&](const auto& one) { return one.name() == resource; });
  Entry entry = listed != resources.end() ? Connect(*listed, known)
                                          : NotFound("no agent serves resource '" + resource +
                                                     "': check the name with `assentctl resource "
                                                     "list`, or start an agent that advertises it");
  MutexLock lock(mutex_);
  choices_.erase(resource);
  if (entry.ok()) choices_.emplace(resource, *entry);
  return entry;
}

void AgentDirectory::LookUp(Deadline deadline) {
  const auto reply = std::make_shared<v1::GetStatusReply>();
  const milliseconds patience =
      std::min(std::max(options_.retry_for, kLookupInterval), deadline.Remaining());
  const Failure failure = coordinators_->Call<v1::GetStatusRequest, v1::GetStatusReply>(
      "GetStatus", nullptr, {}, reply.get(), {clock().Now() + patience, IsPassing},
      [](const v1::GetStatusReply&) { return true; });
  looked_up_ = clock().Now();
  if (failure.status.ok()) {
    status_ = std::shared_ptr<const v1::GetStatusReply>(reply);
  } else {
    status_ = IsPassing(failure) ? Unavailable(failure.status.message()) : failure.status;
  }
}

AgentDirectory::Entry AgentDirectory::Connect(const v1::ResourceStatus& resource,
                                              const std::shared_ptr<AgentChoice>& known) const {
  std::map<std::string, AgentChoice::Member> connected;
  if (known) {
    for (const auto& member : known->members()) connected[member->options().endpoint] = member;
  }
  std::vector<AgentChoice::Member> members;
  for (const std::string& address : resource.agent_addresses()) {
    if (!CheckEndpoint(address, /*unix_allowed=*/false).ok()) continue;
    AgentChoice::Member& member = connected[address];
    if (member == nullptr) member = Dial(address);
    members.push_back(member);
  }
  if (known && std::ranges::is_permutation(members, known->members())) return known;
  if (!members.empty()) return std::make_shared<AgentChoice>(std::move(members));
  if (resource.agents() == 0) {
    return Unavailable("no agent of resource '" + resource.name() +
                       "' is available: retry, or see `assentctl status`");
  }
  return InvalidArgument(
      "the coordinators have no address for an agent of resource '" + resource.name() +
      "': use Agent::Connect, or upgrade the servers and set `advertise` on the agent");
}

}  // namespace assent::client::internal
