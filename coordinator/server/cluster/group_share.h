// Decides which transactions this group begins while groups change, so that an idempotency key
// commits only once across all groups (docs/internals/protocols.md, "Several groups").
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordinator/server/state/left_keys.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

#include "coordinator/server/cluster/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class GroupShare {
 public:
  GroupShare(Node& node, const LiveTransactions& live) : node_(node), live_(live) {}

  void Hear(const LayoutTold& told);
  // After each batch of events: the leader logs the newest layout.
  void GoOn();
  // KeysMoved was applied, or the log has refused it.
  void Answered() { proposing_in_ = 0; }

  bool IsRetired() const;
  // The reply to a Begin that must not start here; nullopt if it may.
  std::optional<Answer<BeginAnswer>> Instead(const BeginCall& call) const;

  LeftKeys& left() { return left_; }
  const LeftKeys& left() const { return left_; }

 private:
  const GroupLayout& OnRecord() const { return node_.table().state().moved.layout; }
  const GroupLayout& Newest() const;
  std::optional<Answer<BeginAnswer>> AskOldHomes(const BeginCall& call) const;
  std::vector<std::string> KeysInUse(const GroupLayout& layout) const;

  Node& node_;
  const LiveTransactions& live_;
  LeftKeys left_;
  GroupLayout told_;
  Term proposing_in_ = 0;  // The term of a pending KeysMoved proposal.
  MonotonicTime next_look_{};
};

}  // namespace assent::coordinator
