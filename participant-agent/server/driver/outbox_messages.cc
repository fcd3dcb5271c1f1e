#include "participant-agent/server/driver/outbox_messages.h"

#include <map>
#include <utility>

namespace assent::agent {

void OutboxMessages::Take(const Peer& peer, const AgentOutput& said) {
  for (const link::SealAnswer& answer : said.seal_answers) {
    if (Outbox* outbox = OutboxOf(answer.resource))
      outbox->Take(answer, peer.group, coordinators_.groups());
  }
  for (const link::OutboxCommand& command : said.outbox_commands) {
    if (Outbox* outbox = OutboxOf(command.resource)) outbox->Run(peer.link, command);
  }
  for (const std::string& name : said.probes) {
    if (Resource* resource = resources_.Find(name)) resource->database().ProbeSoon();
  }
}

// A group without a leader is answered here, so that it does not delay the others.
void OutboxMessages::On(const SealsAsked& event) {
  const link::SealQuestion& question = event.question;
  const uint32_t groups = coordinators_.groups();
  std::map<uint32_t, std::vector<Gtrid>> by_group;
  for (const Gtrid& gtrid : question.gtrids)
    by_group[gtrid.group < groups ? gtrid.group : 0].push_back(gtrid);
  for (uint32_t group = 0; question.gtrids.empty() && group < groups; ++group)
    by_group.try_emplace(group);
  for (auto& [group, gtrids] : by_group) {
    if (const Peer* leader = coordinators_.Leader(group)) {
      coordinators_.To(*leader).seal_questions.push_back({question.resource, std::move(gtrids)});
      continue;
    }
    link::SealAnswer answer{.resource = question.resource};
    if (gtrids.empty()) answer.unready = "the agent has no leader";
    for (const Gtrid& gtrid : gtrids) answer.transactions.push_back({gtrid});
    if (Outbox* outbox = OutboxOf(question.resource)) outbox->Take(answer, group, groups);
  }
}

void OutboxMessages::On(OutboxCommandDone& event) {
  const Peer* peer = coordinators_.Accepted(event.from);
  if (peer != nullptr) coordinators_.To(*peer).outbox_commands.push_back(std::move(event.done));
}

void OutboxMessages::Probed(Resource& resource) {
  if (Outbox* outbox = resource.database().outbox()) outbox->Probed(*resource.report());
}

bool OutboxMessages::ProbeServices() {
  bool any = false;
  for (auto& [name, service] : resources_.all()) {
    const Resource* home = resources_.Find(service.options().service_of);
    if (home == nullptr || !home->report() || !home->report()->has_outbox) continue;
    if (!service.report() || service.report()->has_outbox) continue;
    service.database().ProbeSoon();
    any = true;
  }
  return any;
}

Outbox* OutboxMessages::OutboxOf(const std::string& resource) {
  Resource* found = resources_.Find(resource);
  return found == nullptr ? nullptr : found->database().outbox();
}

}  // namespace assent::agent
