// The choice among a resource's agents (docs/guides/client-grpc.md, "Choosing an agent").
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "client/internal/transport/agent_impl.h"

namespace assent::client::internal {

// A failure of a branch's first call that ran no work, so another agent may get the request. The
// highest is reported.
enum class Refusal : uint8_t {
  kNone,
  kUnknownResource,
  kMisconfigured,
  kNotHolder,
  kNeverSent,
  kUnavailable,
  kBusy,
};

// `names_gid`: the request is for a branch that is already registered.
Refusal RefusalOf(const grpc::Status& answer, bool names_gid);

inline bool IsTransient(Refusal refusal) { return refusal >= Refusal::kNeverSent; }

// The order in which to try agents. Thread-safe.
class AgentChoice {
 public:
  using Member = std::shared_ptr<AgentImpl>;  // Shared with the branches that it holds.

  // At least one. All have the same clock.
  explicit AgentChoice(std::vector<Member> members) : members_(std::move(members)) {}

  const std::vector<Member>& members() const { return members_; }

  // Indexes of members: first the one with the fewest branches of this process, last the avoided.
  std::vector<size_t> Candidates(const std::string& resource) EXCLUDES(mutex_);
  void Prefer(const std::string& resource, const AgentImpl& agent) EXCLUDES(mutex_);
  // For a limited time, so that the agent gets its share of branches once it has recovered.
  void Avoid(const std::string& resource, const AgentImpl& agent, Refusal why) EXCLUDES(mutex_);

 private:
  using Key = std::pair<std::string, const AgentImpl*>;

  const std::vector<Member> members_;
  Mutex mutex_;
  size_t turn_ GUARDED_BY(mutex_) = 0;  // Among equals.
  std::map<Key, MonotonicTime> avoided_until_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
