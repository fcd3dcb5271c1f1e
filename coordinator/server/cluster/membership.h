// Lists and changes the members of the group and its leader.
#pragma once

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/cluster/handover.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Membership {
 public:
  Membership(Node& node, AuditRecorder& audit, Handover& handover)
      : node_(node), audit_(audit), handover_(handover) {}

  void List(MembersCall& call);
  void Change(ChangeCall& call);
  void Transfer(TransferCall& call);
  // Enables a newer record set if every member can read it.
  void RaiseRecordSet(const MembersRead& event);

 private:
  void Apply(ChangeCall& call);
  // Removes the member if enough others are reachable.
  void CheckRemoval(ChangeCall call);

  Node& node_;
  AuditRecorder& audit_;
  Handover& handover_;
};

}  // namespace assent::coordinator
