#include "client/internal/transaction/enlist.h"

#include "client/internal/transport/results.h"
#include "client/internal/values/text_check.h"

namespace assent::client::internal {

WorkResult<std::shared_ptr<AppBranchImpl>> EnlistBranch(TransactionImpl& transaction,
                                                        const BranchToEnlist& wanted) {
  if (Status status = transaction.TakesWork(); !status.ok()) {
    return WorkError{
        .status = status, .resource = wanted.resource, .doomed = status.code() == Code::kAborted};
  }
  const Status text = CheckUtf8({{"resource", wanted.resource}, {"role", wanted.options.role}});
  if (!text.ok()) return WorkError{.status = text, .resource = wanted.resource};
  const Finisher finisher =
      wanted.options.finisher.value_or(transaction.joined() ? Finisher::kAgent : Finisher::kApp);
  v1::EnlistRequest request;
  request.set_token(transaction.token());
  request.set_gtrid(transaction.gtrid());
  request.set_resource(wanted.resource);
  request.set_open_id(transaction.NextOpenId());
  ToProto(wanted.session, finisher, request.mutable_app_held());
  request.set_role(wanted.options.role);
  request.set_again(wanted.options.again);
  const std::string doing =
      "Enlist of resource '" + wanted.resource + "' for " + transaction.gtrid();
  v1::EnlistReply reply;
  FirstCall call{.doing = doing, .resource = wanted.resource, .deadline = transaction.deadline()};
  auto failure = wanted.agents->Work(call, &AgentImpl::Stub::Enlist, request, &reply);
  // The transaction may have ended on another thread, and nothing would roll this session back.
  if (Status status = transaction.TakesWork(); !failure && !status.ok()) {
    failure = Doomed(AbortCause::kClientRollback, status);
  }
  if (!failure) {
    auto branch = std::make_shared<AppBranchImpl>(
        AppBranchImpl::Identity{reply.gid(), wanted.resource, reply.kind(), reply.statements(),
                                /*enlisted=*/true},
        wanted.session, finisher);
    transaction.Hold(branch, wanted.options.again);
    failure = BeginAll(transaction.threads(), {branch});
    if (!failure) return branch;
  }
  failure->error.resource = wanted.resource;
  if (failure->error.doomed) transaction.Doom(failure->as, failure->error);
  return failure->error;
}

WorkStatus VoteOn(TransactionImpl& transaction, AppBranchImpl& branch, AgentSet& agents) {
  if (branch.state() != AppBranchImpl::State::kPrepared &&
      branch.state() != AppBranchImpl::State::kUnclear) {
    return WorkError{.status = FailedPrecondition("branch " + branch.gid() +
                                                  " is not prepared: call Prepare before Vote"),
                     .resource = branch.resource()};
  }
  v1::VoteRequest request;
  request.set_token(transaction.token());
  request.set_gid(branch.gid());
  ToProto(branch.session(), branch.finisher(), request.mutable_app_held());
  const std::string doing = "Vote on branch " + branch.gid();
  v1::VoteReply reply;
  FirstCall call{.doing = doing, .resource = branch.resource(), .deadline = transaction.deadline()};
  auto failed = agents.Call(call, &AgentImpl::Stub::Vote, request, &reply);
  // It only looks, so that no failure of the call does any harm.
  if (failed) return WorkError{.status = failed->last.status, .resource = branch.resource()};
  if (auto refusal = ReadRefusal(reply.verdict(), doing)) {
    refusal->error.resource = branch.resource();
    branch.VotedNo(*refusal);
    return refusal->error;
  }
  if (reply.verdict().has_ticket()) {
    branch.VotedYes();
    transaction.KeepTicket(reply.verdict().ticket());
  }
  return Done{};
}

}  // namespace assent::client::internal
