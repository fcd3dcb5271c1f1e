// Has the agents keep a commit order guard in each database with serializable transactions, and
// delays a new branch until there is one. Safety does not depend on this class's timing: without a
// guard, a branch cannot prepare.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "coordinator/server/state/agent_questions.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Refuses a resource that an older agent serves.
std::optional<Refusal> WhyNotIsolated(Node& node, const std::string& resource);

// Not thread-safe: the driver thread only.
class OrderGuards {
 public:
  using Resume = std::function<void(std::optional<Refusal>)>;

  OrderGuards(Node& node, const LiveTransactions& live) : node_(node), live_(live) {}

  bool IsReady(const std::string& resource);
  // A resource that the call has to await first, if any.
  std::optional<std::string> Missing(const BeginCall& call);
  // `resume` runs once, when the resource is ready or with the reason that it is not.
  void Await(const std::string& resource, Resume resume);

  void Take(const link::Examined& told);
  void GiveUpAll() { questions_.GiveUpAll(); }

  // Distinguishes these requests from those of Examinations.
  static constexpr uint64_t kRequestBit = uint64_t{1} << 63;

 private:
  struct Findings {
    std::vector<UnaskedResource> unasked;
    bool permanent = false;
  };
  struct Guard {
    MonotonicTime ready_until{};
    std::vector<Resume> waiting;
  };

  void Answered(const std::string& resource, const Findings& findings);
  void RefreshLater();

  Node& node_;
  const LiveTransactions& live_;
  std::map<std::string, Guard> guards_;
  bool refreshes_ = false;
  AgentQuestions<Findings, bool> questions_{node_, std::chrono::seconds(3)};
};

}  // namespace assent::coordinator
