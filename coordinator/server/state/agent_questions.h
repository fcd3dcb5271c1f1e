// Tracks requests sent to agents for an operator: collects the replies and reports the agents that
// time out.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/server/state/node.h"

namespace assent::coordinator {

// `Findings` must have a vector `unasked`. `Note` is the context kept until a reply arrives. Not
// thread-safe: the driver thread only.
template <typename Findings, typename Note>
class AgentQuestions {
 public:
  using Done = std::function<void(Findings)>;
  struct Question {
    uint64_t round = 0;
    std::string resource;  // Empty: about the agent itself.
    std::string agent;
    Note note;
  };

  AgentQuestions(Node& node, std::chrono::seconds patience)
      : node_(node),
        patience_(patience),
        // Ids must differ across restarts, so that stale replies do not match.
        next_(static_cast<uint64_t>(node.now().time_since_epoch().count())) {}

  // A link to an agent of the resource that has the capability `able`. If null, `unasked` receives
  // the reason.
  AgentRegistry::Link* LinkTo(const std::string& resource, bool AgentHello::*able,
                              UnaskedResource* unasked) {
    unasked->reason = "none of its agents is connected";
    for (auto& [id, link] : node_.agents().links()) {
      if (!link.Serves(resource)) {
        if (std::ranges::count(link.hello.configured, resource) == 0) continue;
        unasked->agent = link.hello.agent_id;
        unasked->reason = link.StandingOf(resource) == Standing::kRefused
                              ? link.WhyRefused(resource)
                              : "its agent has not served it yet";
        continue;
      }
      if (link.hello.*able) return &link;
      unasked->agent = link.hello.agent_id;
      unasked->reason = "its agent runs an older version that does not support this request";
    }
    return nullptr;
  }

  // Starts a round. `done` runs once: by the timeout, or in Wait if no request was sent.
  uint64_t Begin(Done done) { return Begin(std::move(done), patience_); }
  uint64_t Begin(Done done, Duration patience) {
    rounds_.emplace(next_, Round{.done = std::move(done), .patience = patience});
    return next_++;
  }
  Findings& FindingsOf(uint64_t round) { return rounds_.at(round).findings; }
  // The id that the agent is to echo.
  uint64_t Add(Question question) {
    ++rounds_.at(question.round).open;
    questions_.emplace(next_, std::move(question));
    return next_++;
  }
  // Call after adding all requests of the round.
  void Wait(uint64_t id) {
    auto round = rounds_.find(id);
    if (round->second.open == 0) return End(round);
    round->second.until = node_.now() + round->second.patience;
    node_.timers().Add(round->second.until, [this] { GiveUp(node_.now()); });
  }

  // Null if the reply is too late.
  Question* Find(uint64_t request) {
    auto question = questions_.find(request);
    return question == questions_.end() ? nullptr : &question->second;
  }
  // Marks the request as answered, or as failed with `problem`.
  void Close(uint64_t request, const std::string& problem) {
    auto question = questions_.extract(request);
    auto round = rounds_.find(question.mapped().round);
    if (!problem.empty()) {
      round->second.findings.unasked.push_back({.resource = std::move(question.mapped().resource),
                                                .agent = std::move(question.mapped().agent),
                                                .reason = problem});
    }
    if (--round->second.open == 0) End(round);
  }

  // Fails the requests to an agent that can't answer them any more.
  void GiveUpOn(const std::string& agent, const std::string& problem) {
    std::vector<uint64_t> lost;
    for (const auto& [id, question] : questions_) {
      if (question.agent == agent) lost.push_back(id);
    }
    for (uint64_t id : lost) Close(id, problem);
  }

  // Abandons pending requests at shutdown.
  void GiveUpAll() { GiveUp(MonotonicTime::max()); }

 private:
  struct Round {
    Done done;
    Duration patience{};
    Findings findings{};
    size_t open = 0;  // Questions.
    MonotonicTime until{};
  };

  void End(typename std::map<uint64_t, Round>::iterator round) {
    // The callback may start another round.
    Round over = std::move(round->second);
    rounds_.erase(round);
    over.done(std::move(over.findings));
  }
  void GiveUp(MonotonicTime now) {
    std::vector<uint64_t> late;
    for (const auto& [id, question] : questions_) {
      if (rounds_.at(question.round).until <= now) late.push_back(id);
    }
    for (uint64_t id : late) {
      const Duration patience = rounds_.at(questions_.at(id).round).patience;
      Close(id,
            "did not respond within " +
                std::to_string(std::chrono::duration_cast<std::chrono::seconds>(patience).count()) +
                " s");
    }
  }

  Node& node_;
  const std::chrono::seconds patience_;
  uint64_t next_;
  std::map<uint64_t, Round> rounds_;
  std::map<uint64_t, Question> questions_;  // By the id that agents echo.
};

}  // namespace assent::coordinator
