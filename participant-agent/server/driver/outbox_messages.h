// Passes messages between the outboxes of the resources and the coordinators.
#pragma once

#include "participant-agent/server/driver/coordinators.h"
#include "participant-agent/server/driver/resources.h"

namespace assent::agent {

class OutboxMessages {
 public:
  OutboxMessages(Coordinators& coordinators, Resources& resources)
      : coordinators_(coordinators), resources_(resources) {}

  void Take(const Peer& peer, const AgentOutput& said);
  void On(const SealsAsked& event);
  void On(OutboxCommandDone& event);
  // After the driver has taken a probe of this resource.
  void Probed(Resource& resource);
  // Probes the services that have not found their resource's outbox yet. False if there are none.
  bool ProbeServices();

 private:
  // Null if there is no such resource.
  Outbox* OutboxOf(const std::string& resource);

  Coordinators& coordinators_;
  Resources& resources_;
};

}  // namespace assent::agent
