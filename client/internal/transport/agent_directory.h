// The agents of each resource, as the coordinators list them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "client/internal/transport/agent_choice.h"

namespace assent::v1 {
class GetStatusReply;
class ResourceStatus;
}  // namespace assent::v1

namespace assent::client::internal {

class Coordinators;

// Of ClientOptions::agents.
Status CheckAgentEntries(const std::vector<std::string>& entries);

// Thread-safe.
class AgentDirectory {
 public:
  using Entry = Result<std::shared_ptr<AgentChoice>>;

  static constexpr milliseconds kLookupInterval{1'000};

  // `options` apply to every agent; they have no endpoint.
  AgentDirectory(std::shared_ptr<Coordinators> coordinators, AgentOptions options,
                 Credentials credentials);

  // Asks the coordinators only if no agent is known. Errors: see Client::Agents.
  Entry Find(const std::string& resource, Deadline deadline) EXCLUDES(mutex_, lookup_mutex_);
  // Asks the coordinators, at most once per kLookupInterval. Returns the same object as before if
  // the agents are unchanged or no coordinator answers.
  Entry Refresh(const std::string& resource, Deadline deadline) EXCLUDES(mutex_, lookup_mutex_);

  const AgentOptions& options() const { return options_; }
  ClientClock& clock() const;

 private:
  // Null if no agent is known.
  std::shared_ptr<AgentChoice> Cached(const std::string& resource) EXCLUDES(mutex_);
  // Null if no entry of ClientOptions::agents applies.
  std::shared_ptr<AgentChoice> Configured(const std::string& resource) EXCLUDES(mutex_);
  AgentChoice::Member Dial(const std::string& address) const;
  void LookUp(Deadline deadline) REQUIRES(lookup_mutex_);
  // Reuses the connections of `known`, which may be null.
  Entry Connect(const v1::ResourceStatus& resource,
                const std::shared_ptr<AgentChoice>& known) const;

  const std::shared_ptr<Coordinators> coordinators_;
  const AgentOptions options_;
  const Credentials credentials_;
  Mutex lookup_mutex_;  // Held during a lookup, so that concurrent callers share it.
  std::optional<MonotonicTime> looked_up_ GUARDED_BY(lookup_mutex_);
  Result<std::shared_ptr<const v1::GetStatusReply>> status_ GUARDED_BY(lookup_mutex_) =
      Unavailable("no lookup was made");
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<AgentChoice>> choices_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
