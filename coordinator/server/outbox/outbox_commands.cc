#include "coordinator/server/outbox/outbox_commands.h"

#include <utility>

namespace assent::coordinator {

void OutboxCommands::List(ListOutboxCall& call) {
  Send({.resource = call.resource, .list = call.request}, std::move(call.reply));
}

void OutboxCommands::Manage(ManageOutboxCall& call) {
  if (!node_.Ready()) return call.reply(node_.NotLeading());
  if (call.reads_payload) {
    if (Status granted = call.by.permit.CheckRead(call.resource); !granted.ok())
      return call.reply(Refusal{std::move(granted)});
  }
  // Older nodes can't read the audit entry.
  if (!node_.Has(LogFeature::kHistory)) {
    return call.reply(Refusal{FailedPrecondition(
        "an outbox needs every coordinator to be upgraded and reachable; see record_set_waits in "
        "the leader's log")});
  }
  audit_.Around<ManageOutboxCall>(
      call, acts::Kind::kOutbox, call.resource, call.description, [this](ManageOutboxCall& logged) {
        Send({.resource = logged.resource, .manage = logged.request}, std::move(logged.reply));
      });
}

void OutboxCommands::Send(link::OutboxCommand command, Reply<OutboxAnswer> reply) {
  const std::string resource = command.resource;
  if (!node_.HasResource(resource)) return reply(node_.UnknownResource(resource));
  if (node_.CatalogEntry(resource).service) {
    return reply(Refusal{InvalidArgument(
        resource + " is a service: name the resource that records its tries, with " + resource +
        " as the destination")});
  }
  UnaskedResource unasked;
  AgentRegistry::Link* link = questions_.LinkTo(resource, &AgentHello::manages_outboxes, &unasked);
  if (link == nullptr) {
    return reply(Refusal{FailedPrecondition("resource " + resource + ": " + unasked.reason)});
  }
  auto done = [reply = std::move(reply)](Findings findings) {
    if (!findings.unasked.empty()) {
      const UnaskedResource& silent = findings.unasked.front();
      return reply(Refusal{FailedPrecondition("agent " + silent.agent + " " + silent.reason +
                                              "; the command may still take effect")});
    }
    if (!findings.done.status.ok()) return reply(Refusal{findings.done.status});
    reply(OutboxAnswer{std::move(findings.done.reply)});
  };
  const uint64_t round =
      questions_.Begin(std::move(done), command.manage.empty() ? kListTimeout : kManageTimeout);
  command.request = questions_.Add(
      {.round = round, .resource = resource, .agent = link->hello.agent_id, .note = {}});
  link->gathered.outbox_commands.push_back(std::move(command));
  questions_.Wait(round);
}

void OutboxCommands::Take(link::OutboxCommandDone& done) {
  const uint64_t request = done.request;
  const auto* question = questions_.Find(request);
  if (question == nullptr) return;
  questions_.FindingsOf(question->round).done = std::move(done);
  questions_.Close(request, "");
}

}  // namespace assent::coordinator
