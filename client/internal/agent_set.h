// The agents that serve the same resources: each branch goes to one of them.
#pragma once

#include <grpcpp/grpcpp.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "client/internal/agent_impl.h"

namespace assent::client::internal {

// Whether an agent has opened nothing, and the coordinator registered nothing, since one of them is
// at a limit or the agent is about to be stopped.
bool RefusesForNow(const grpc::Status& answer);

// Thread-safe.
class AgentSet {
 public:
  using Member = std::shared_ptr<AgentImpl>;  // Shared with the branches that it holds.

  // At least one.
  explicit AgentSet(std::vector<Member> members);

  // Of those that can be reached and take branches, the one that holds the fewest of this process.
  // Waits a moment for connections that are being made, unless there is only one.
  std::shared_ptr<AgentImpl> Choose() EXCLUDES(mutex_);
  // It has refused a branch for now: others are preferred for a while.
  void PassOver(const AgentImpl& agent) EXCLUDES(mutex_);

  // As AgentImpl::Work, at one of them: who refuses for now leaves it to another. `by`: who has
  // answered last.
  template <typename Request, typename Reply>
  std::optional<WorkFailure> Work(const std::string& doing,
                                  AgentImpl::Method<Request, Reply> method, const Request& request,
                                  Reply* reply, Deadline deadline, std::shared_ptr<AgentImpl>* by);

  const AgentImpl& first() const { return *members_.front(); }

 private:
  // All members share one clock.
  ClientClock& clock() const { return first().clock(); }
  // Places of the members, the one that is to be preferred first.
  std::vector<size_t> InOrder() EXCLUDES(mutex_);

  const std::vector<Member> members_;
  Mutex mutex_;
  size_t turn_ GUARDED_BY(mutex_) = 0;  // Among equals.
  std::vector<MonotonicTime> passed_over_until_ GUARDED_BY(mutex_);
};

template <typename Request, typename Reply>
std::optional<WorkFailure> AgentSet::Work(const std::string& doing,
                                          AgentImpl::Method<Request, Reply> method,
                                          const Request& request, Reply* reply, Deadline deadline,
                                          std::shared_ptr<AgentImpl>* by) {
  *by = Choose();
  for (size_t others = members_.size() - 1; others > 0; --others) {
    const grpc::Status answer = (*by)->Try(method, request, reply, deadline);
    if (!RefusesForNow(answer)) {
      return (*by)->Work<Request, Reply>(doing, method, request, reply, deadline, &answer);
    }
    PassOver(**by);
    *by = Choose();
  }
  return (*by)->Work<Request, Reply>(doing, method, request, reply, deadline);
}

}  // namespace assent::client::internal
