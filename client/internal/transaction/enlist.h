// Registers an app-held branch after Begin, and obtains its vote from an agent.
#pragma once

#include "client/internal/transaction/transaction_impl.h"
#include "client/internal/transport/agent_set.h"

namespace assent::client::internal {

struct BranchToEnlist {
  std::shared_ptr<AgentSet> agents;  // Shared with the Agent.
  std::string resource;
  AppSession session;
  EnlistOptions options;
  std::shared_ptr<LentSession> loan{};  // Shared with the branch.
};

WorkResult<std::shared_ptr<AppBranchImpl>> EnlistBranch(TransactionImpl& transaction,
                                                        const BranchToEnlist& wanted);

WorkStatus VoteOn(TransactionImpl& transaction, AppBranchImpl& branch, AgentSet& agents);

}  // namespace assent::client::internal
