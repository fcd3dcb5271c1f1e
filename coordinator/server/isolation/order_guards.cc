#include "coordinator/server/isolation/order_guards.h"

#include <utility>

namespace assent::coordinator {

namespace {

constexpr std::chrono::seconds kGuardRefresh{1};
constexpr std::chrono::seconds kGuardTrustedFor{2};
constexpr uint32_t kGuardRetryMs = 200;

}  // namespace

std::optional<Refusal> WhyNotIsolated(Node& node, const std::string& resource) {
  for (const LinkId id : node.agents().ServingLinks(resource)) {
    const AgentHello& agent = node.agents().Find(id)->hello;
    if (agent.isolates) continue;
    return Refusal{FailedPrecondition("agent " + agent.agent_id + " of resource " + resource +
                                      " is too old for isolation across databases: upgrade it")};
  }
  return std::nullopt;
}

bool OrderGuards::IsReady(const std::string& resource) {
  RefreshLater();
  const auto guard = guards_.find(resource);
  return guard != guards_.end() && node_.now() < guard->second.ready_until &&
         !WhyNotIsolated(node_, resource);
}

std::optional<std::string> OrderGuards::Missing(const BeginCall& call) {
  if (call.isolation != GlobalIsolation::kSerializable || !node_.Ready()) return std::nullopt;
  // Begin refuses a paused resource, and the clients' retries must not keep its guard prepared.
  for (const BranchAsked& branch : call.branches) {
    if (node_.table().state().acts.FindPause(branch.resource) != nullptr) return std::nullopt;
  }
  for (const BranchAsked& branch : call.branches) {
    // Begin refuses an unknown resource.
    if (node_.agents().Known(branch.resource) != nullptr && !IsReady(branch.resource))
      return branch.resource;
  }
  return std::nullopt;
}

void OrderGuards::Await(const std::string& resource, Resume resume) {
  if (auto refusal = WhyNotIsolated(node_, resource)) return resume(refusal);
  std::vector<Resume>& waiting = guards_[resource].waiting;
  if (waiting.size() >= node_.limits().queue_max) {
    return resume(Refusal{
        ResourceExhausted("queue_max calls are waiting for resource " + resource + ": retry"),
        Reason::kLimit, kGuardRetryMs});
  }
  waiting.push_back(std::move(resume));
  if (waiting.size() > 1) return;
  const uint64_t round = questions_.Begin(std::bind_front(&OrderGuards::Answered, this, resource));
  UnaskedResource unasked{.resource = resource};
  if (AgentRegistry::Link* link = questions_.LinkTo(resource, &AgentHello::isolates, &unasked)) {
    const uint64_t request = questions_.Add({round, resource, link->hello.agent_id, {}});
    link->gathered.examines.push_back(
        {.request = request | kRequestBit, .resource = resource, .guard = true});
  } else {
    questions_.FindingsOf(round).unasked.push_back(std::move(unasked));
  }
  questions_.Wait(round);
}

void OrderGuards::Take(const link::Examined& told) {
  const uint64_t request = told.request & ~kRequestBit;
  const auto* question = questions_.Find(request);
  if (question == nullptr) return;
  if (told.checks.empty()) return questions_.Close(request, told.problem);
  questions_.FindingsOf(question->round).permanent =
      told.checks[0].level == checkup::Level::kProblem;
  questions_.Close(request, told.checks[0].found);
}

void OrderGuards::Answered(const std::string& resource, const Findings& findings) {
  std::optional<Refusal> refusal;
  if (!findings.unasked.empty()) {
    const std::string why = "resource " + resource +
                            " cannot run serializable transactions: " + findings.unasked[0].reason;
    refusal = findings.permanent
                  ? Refusal{FailedPrecondition(why)}
                  : Refusal{ResourceExhausted(why + "; retry"), Reason::kLimit, kGuardRetryMs};
  }
  Guard& guard = guards_[resource];
  guard.ready_until = refusal ? MonotonicTime{} : node_.now() + kGuardTrustedFor;
  for (const Resume& resume : std::exchange(guard.waiting, {})) resume(refusal);
}

void OrderGuards::RefreshLater() {
  if (std::exchange(refreshes_, true)) return;
  node_.timers().Add(node_.now() + kGuardRefresh, [this] {
    refreshes_ = false;
    std::set<std::string> used;
    for (const auto& [gtrid, live] : live_.all()) {
      if (live.isolation != GlobalIsolation::kSerializable) continue;
      for (const auto& branch : live.core->branches()) used.insert(branch.gid.bqual.resource);
    }
    for (const std::string& resource : used) Await(resource, [](const auto&) {});
    if (!used.empty()) RefreshLater();
  });
}

}  // namespace assent::coordinator
