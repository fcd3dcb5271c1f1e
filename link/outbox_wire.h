// The wire form of link/outbox_messages.h.
#pragma once

#include "assent/v1/agent_link.pb.h"
#include "link/messages.h"

namespace assent::link {

void Fill(const SealAnswer& from, v1::SealAnswer* to);
void Fill(const OutboxCommand& from, v1::OutboxCommand* to);
void AddOutbox(const AgentInput& from, v1::AgentMessage* to);
void ReadOutbox(const v1::AgentMessage& from, AgentInput* to);
void ReadOutbox(const v1::CoordinatorMessage& from, AgentOutput* to);

}  // namespace assent::link
