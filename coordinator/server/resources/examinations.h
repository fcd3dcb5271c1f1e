// Makes agents test their databases for an operator, and reports the agents that time out. Works on
// any node, since agents connect to all.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "coordinator/server/state/agent_questions.h"
#include "coordinator/server/state/node.h"

#include "coordinator/server/resources/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Examinations {
 public:
  // Longer than an agent needs, even if its database hangs.
  static constexpr std::chrono::seconds kPatience{10};

  explicit Examinations(Node& node) : node_(node) {}

  // Replies within kPatience, or immediately if there is no agent to ask.
  void Examine(ExamineCall& call) {
    Ask({call.resources.begin(), call.resources.end()}, /*make_tables=*/false,
        std::move(call.reply));
  }
  // Like Examine, but agents also create their tables (link::ExamineAsked).
  void MakeTables(const std::string& resource, Reply<ExamineAnswer> reply) {
    Ask({resource}, /*make_tables=*/true, std::move(reply));
  }

  void Take(const link::Examined& told);
  // Abandons pending requests at shutdown.
  void GiveUpAll() { questions_.GiveUpAll(); }

 private:
  struct Nothing {};

  struct Round {
    uint64_t id = 0;
    std::set<std::string> wanted;  // Resources; empty means all.
    bool make_tables = false;
    std::set<std::string> found{};  // Agents were asked about these, or can't be.
  };

  void Ask(std::set<std::string> wanted, bool make_tables, Reply<ExamineAnswer> reply);
  // Queries the agent about the wanted resources that it serves.
  void Ask(AgentRegistry::Link& link, Round& round);

  Node& node_;
  AgentQuestions<ExamineAnswer, Nothing> questions_{node_, kPatience};
};

}  // namespace assent::coordinator
