// Passes an operator's outbox commands to an agent of the resource.
#pragma once

#include <chrono>
#include <vector>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/outbox/messages.h"
#include "coordinator/server/state/agent_questions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class OutboxCommands {
 public:
  OutboxCommands(Node& node, AuditRecorder& audit) : node_(node), audit_(audit) {}

  void List(ListOutboxCall& call);
  void Manage(ManageOutboxCall& call);
  void Take(link::OutboxCommandDone& done);
  // Its link has closed, or was replaced.
  void AgentLeft(const std::string& agent) { questions_.GiveUpOn(agent, "has disconnected"); }
  // Abandons pending commands at shutdown.
  void GiveUpAll() { questions_.GiveUpAll(); }

 private:
  static constexpr std::chrono::seconds kListTimeout{10};
  static constexpr std::chrono::seconds kManageTimeout{60};  // An installation runs DDL.
  struct Findings {
    link::OutboxCommandDone done{};
    std::vector<UnaskedResource> unasked{};
  };
  struct Nothing {};

  void Send(link::OutboxCommand command, Reply<OutboxAnswer> reply);

  Node& node_;
  AuditRecorder& audit_;
  AgentQuestions<Findings, Nothing> questions_{node_, kListTimeout};
};

}  // namespace assent::coordinator
