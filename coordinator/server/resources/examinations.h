// Has agents try their databases for real, for an operator, and names whoever does not answer in
// time. Any node can: agents are linked to all.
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
  // More than an agent takes, also where its database is frozen.
  static constexpr std::chrono::seconds kPatience{10};

  explicit Examinations(Node& node) : node_(node) {}

  // Answers now, if there is nobody to ask, or within kPatience.
  void Examine(ExamineCall& call) {
    Ask({call.resources.begin(), call.resources.end()}, /*make_tables=*/false,
        std::move(call.reply));
  }
  // The same, but agents make the tables that they keep there (link::ExamineAsked).
  void MakeTables(const std::string& resource, Reply<ExamineAnswer> reply) {
    Ask({resource}, /*make_tables=*/true, std::move(reply));
  }

  void Take(const link::Examined& told);
  // The node stops: nobody answers any more.
  void GiveUpAll() { questions_.GiveUpAll(); }

 private:
  struct Nothing {};

  struct Round {
    uint64_t id = 0;
    std::set<std::string> wanted;  // Resources; nothing: all.
    bool make_tables = false;
    std::set<std::string> found{};  // Agents were asked about these, or can't be.
  };

  void Ask(std::set<std::string> wanted, bool make_tables, Reply<ExamineAnswer> reply);
  // Asks the agent of `link` about what it has of them.
  void Ask(AgentRegistry::Link& link, Round& round);

  Node& node_;
  AgentQuestions<ExamineAnswer, Nothing> questions_{node_, kPatience};
};

}  // namespace assent::coordinator
