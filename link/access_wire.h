// The wire form of the access policy, its reports, and questions about the owner of a transaction.
#pragma once

#include "assent/v1/agent_link.pb.h"
#include "link/messages.h"

namespace assent::link {

// For v1::AccessPolicy and v1::PolicyChange.
template <typename Proto>
void FillPolicy(const access::PolicyRecord& from, Proto* to) {
  to->set_version(from.version);
  to->set_text(from.text);
  to->set_secret(from.secret);
}
template <typename Proto>
access::PolicyRecord ReadPolicy(const Proto& from) {
  return {.version = from.version(), .text = from.text(), .secret = from.secret()};
}

void Fill(const access::Report& from, v1::AccessReport* to);
void Fill(const OwnerAnswer& from, v1::OwnerAnswer* to);

// These convert only the fields of access control.
void AddAccess(const AgentInput& from, v1::AgentMessage* to);
void ReadAccess(const v1::AgentMessage& from, AgentInput* to);
void ReadAccess(const v1::CoordinatorMessage& from, AgentOutput* to);

}  // namespace assent::link
