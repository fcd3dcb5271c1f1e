#include "client/internal/app_branch_impl.h"

#include <algorithm>

#include "base/random.h"
#include "client/internal/app_core.h"
#include "client/internal/error_messages.h"
#include "client/internal/results.h"
#include "client/internal/text_check.h"
#include "client/internal/transaction_impl.h"

namespace assent::client::internal {
namespace {

using State = AppBranchImpl::State;

// After so many lost marks a session's branches are looked up by its agent, like any other's.
constexpr int kLossesMax = 3;

AppBranches Those(const AppBranches& branches, State state) {
  AppBranches those;
  for (const auto& branch : branches) {
    if (branch->state() == state) those.push_back(branch);
  }
  return those;
}

// Runs one step of each at the same time.
template <typename MakeStep>
std::vector<SessionEnd> RunEach(SessionThreads& threads, const AppBranches& branches,
                                MakeStep make_step) {
  std::vector<SessionStep> steps;
  steps.reserve(branches.size());
  for (const auto& branch : branches) steps.push_back(make_step(*branch));
  return RunAtOnce(threads, steps);
}

}  // namespace

WorkFailure AppBranchImpl::Failed(const char* verb, const Status& status) const {
  return Failed(verb, session_.last_error().value_or(WorkError{
                          .status = status, .cause = TransientCauseIn(status.message())}));
}

WorkFailure AppBranchImpl::Failed(const char* verb, const WorkError& error) const {
  WorkFailure failure = Doomed(AbortCause::kBranchVotedNo,
                               Aborted(std::string(verb) + " of app-held branch " + gid() +
                                       " on its own session: " + error.status.message()));
  failure.error.resource = resource();
  // Drivers report a missing commit order guard as a constraint violation.
  const bool unguarded = Mentions(error.status.message(), "assent_guard_missing");
  failure.error.cause = unguarded ? BranchCause::kSerialization : error.cause;
  failure.error.database_code = error.database_code;
  return failure;
}

std::optional<WorkError> AppBranchImpl::escape() const {
  if (!watch_.escaped()) return std::nullopt;
  return WorkError{
      .status = DataLoss("the connection to '" + resource() + "' left branch " + gid() +
                         " through a local COMMIT or ROLLBACK, a reset or a reconnect, so data may "
                         "have been kept in that database; inspect it before you retry"),
      .resource = resource(),
      .cause = BranchCause::kMisuse,
      .doomed = true};
}

void AppBranchImpl::Admit() {
  if (auto refusal = watch_.Admit()) failure_ = Failed("Begin", *refusal);
}

void AppBranchImpl::Seal() {
  if (auto error = watch_.Seal()) failure_ = Failed("Work", *error);
}

// ---- Its session votes for itself ---------------------------------------------------------------

SessionStep AppBranchImpl::BeginStep() const {
  SessionStep step = Step(identity_.statements.begin());
  watch_.AdjustBegin(&step.statements);
  const std::string& mark = identity_.statements.mark();
  if (!mark.empty() && !session_.vote().marked)
    step.statements.insert(step.statements.begin(), mark);
  return step;
}

SessionStep AppBranchImpl::PrepareStep() const {
  SessionStep step = Step(identity_.statements.prepare());
  watch_.AdjustPrepare(&step.statements);
  if (!identity_.statements.prepare_tells() || !session_.can_start()) return step;
  std::string text;  // One round trip.
  for (const std::string& statement : step.statements) {
    text += (text.empty() ? "" : "; ") + statement;
  }
  step.statements = {std::move(text)};
  return step;
}

std::optional<std::string> AppBranchImpl::Told() const {
  if (!identity_.statements.prepare_tells()) return std::string();
  const std::string start = session_.vote().mark + " ";
  // A session that has lost its mark tells an empty one.
  if (session_.vote().mark.empty() || !told_.starts_with(start)) return std::nullopt;
  return told_.substr(start.size());
}

void AppBranchImpl::Vouched(const std::string& later_evidence) {
  if (!identity_.statements.mark().empty() && Told()) session_.vote().evidence = later_evidence;
}

void AppBranchImpl::LoseMark() const { session_.vote() = {.lost = session_.vote().lost + 1}; }

std::optional<v1::Ticket> AppBranchImpl::OwnVote() const {
  return MayVoteItself(state_ == State::kPrepared) ? OwnTicket() : std::nullopt;
}

std::optional<v1::Ticket> AppBranchImpl::CheckForOnePhase() {
  const std::string& check = identity_.statements.one_phase_check();
  if (check.empty() || session_.vote().evidence.empty() || state_ != State::kWorking)
    return std::nullopt;
  if (!failure_) Seal();
  if (failure_) return std::nullopt;
  const Status checked = session_.Execute(check, &told_);
  if (!checked.ok()) {
    PrepareEnded({checked, 0});  // It fails like the first statement of PrepareStep.
    return std::nullopt;
  }
  return OwnTicket();
}

Outcome AppBranchImpl::CommitInOnePhase() {
  std::vector<std::string> commit = {identity_.statements.one_phase_commit()};
  if (session_.guard() != nullptr) session_.guard()->AdjustPrepare(&commit);
  const Status status = session_.Execute(commit.back());
  Outcome outcome = Outcome::kCommitted;
  if (!status.ok()) {
    failure_ = Failed("COMMIT", status);
    outcome =
        IsCommitRejected(failure_->error.database_code) ? Outcome::kAborted : Outcome::kUnknown;
    RunRegardless(AbandonStep());
  }
  Over();
  return outcome;
}

std::optional<v1::Ticket> AppBranchImpl::OwnTicket() const {
  // The evidence says that the application ends what is missing later.
  if (finisher_ != Finisher::kApp) return std::nullopt;
  std::string evidence = session_.vote().evidence;
  const std::optional<std::string> told = Told();
  if (identity_.statements.mark().empty() || evidence.empty() || !told) return std::nullopt;
  constexpr std::string_view kPlace = "{}";
  if (const size_t place = evidence.find(kPlace); place != std::string::npos) {
    evidence.replace(place, kPlace.size(), *told);
  }
  v1::Ticket ticket;
  ticket.set_gid(gid());
  ticket.set_evidence(std::move(evidence));
  return ticket;
}

// -------------------------------------------------------------------------------------------------

// A branch that ends on a demoted server stays prepared on the new primary, and its second end
// stops replication.
SessionStep AppBranchImpl::FinishStep(bool commit) const {
  SessionStep step{session_,
                   {commit ? identity_.statements.commit() : identity_.statements.rollback()}};
  if (state_ == State::kPrepared) watch_.CheckBeforeLast(&step.statements);
  // A session that prepares with a compound statement can also save this round trip.
  const auto& prepare = identity_.statements.prepare();
  if (step.statements.size() == 2 && prepare.size() == 1 &&
      prepare[0].starts_with("BEGIN NOT ATOMIC ")) {
    step.statements = {"BEGIN NOT ATOMIC " + step.statements[0] + "; " + step.statements[1] +
                       "; END"};
  }
  return step;
}

void AppBranchImpl::BeginEnded(const SessionEnd& end) {
  watch_.NoteDemotion(end.status);
  if (!identity_.statements.mark().empty()) session_.vote().marked = end.status.ok();
  if (end.status.ok()) {
    watch_.Begun();
  } else {
    failure_ = Failed("Begin", end.status);
  }
}

bool AppBranchImpl::AbandonEndsPrepared() const {
  const auto& abandon = identity_.statements.abandon();
  return std::find(abandon.begin(), abandon.end(), identity_.statements.rollback()) !=
         abandon.end();
}

void AppBranchImpl::PrepareEnded(const SessionEnd& end) {
  if (!end.status.ok()) failure_ = Failed("PREPARE", end.status);
  watch_.PrepareEnded(end);
  if (end.status.ok()) {
    state_ = State::kPrepared;
    told_ = end.told;
    if (!Told()) LoseMark();
    return;
  }
  if (demoted()) {
    failure_->error.cause = BranchCause::kNotPrimary;
  } else if (!identity_.statements.mark().empty() &&
             end.status.message().find(session_.vote().mark) != std::string::npos) {
    failure_->error.cause = BranchCause::kConnectionLost;
    // It would cost a transaction each time. (PostgreSQL can tell the others, and aborts only those
    // whose work is gone.)
    if (!identity_.statements.prepare_tells()) session_.vote().lost = kLossesMax;
    LoseMark();
  }
  const bool sent = end.failed + 1 == PrepareStep().statements.size();
  // The last statement is the one that prepares. If it was sent, the branch may be prepared, and
  // the agent may see it and vote yes: then only the outcome may end it.
  state_ = sent ? State::kUnclear : State::kOver;
  // Where abandoning leaves alone what is prepared, it frees the session from what is not.
  if (MayGiveUp(sent, AbandonEndsPrepared())) watch_.Abandon();
  if (auto error = escape()) failure_->error = *std::move(error);
  if (!sent) Release();
}

// Where one statement prepares, it may have failed before it ended the session's work.
void AppBranchImpl::LeaveUnprepared() const {
  if (state_ == State::kUnclear && !identity_.statements.mark().empty()) {
    RunRegardless(AbandonStep());
  }
}

void AppBranchImpl::VotedYes() {
  state_ = State::kPrepared;
  failure_.reset();
}

std::optional<WorkFailure> FirstFailure(const AppBranches& branches) {
  for (const auto& branch : branches) {
    if (branch->failure()) return branch->failure();
  }
  return std::nullopt;
}

std::optional<WorkError> FirstEscape(const AppBranches& branches) {
  for (const auto& branch : branches) {
    if (auto error = branch->escape()) return error;
  }
  return std::nullopt;
}

std::optional<WorkFailure> BeginAll(SessionThreads& threads, const AppBranches& branches) {
  for (const auto& branch : branches) branch->Admit();
  if (auto refusal = FirstFailure(branches)) {
    // No ROLLBACK: a refused connection's transaction belongs to someone else.
    for (const auto& branch : branches) branch->Over();
    return refusal;
  }
  std::vector<SessionEnd> ends =
      RunEach(threads, branches, [](const AppBranchImpl& branch) { return branch.BeginStep(); });
  for (size_t i = 0; i < branches.size(); ++i) branches[i]->BeginEnded(ends[i]);
  return FirstFailure(branches);
}

std::optional<WorkFailure> PrepareAll(SessionThreads& threads, const AppBranches& branches) {
  if (auto failure = FirstFailure(branches)) return failure;
  const AppBranches working = Those(branches, State::kWorking);
  for (const auto& branch : working) branch->Seal();
  if (auto failure = FirstFailure(working)) return failure;
  std::vector<SessionEnd> ends =
      RunEach(threads, working, [](const AppBranchImpl& branch) { return branch.PrepareStep(); });
  for (size_t i = 0; i < working.size(); ++i) working[i]->PrepareEnded(ends[i]);
  std::optional<WorkFailure> failure = FirstFailure(working);
  return MayCommit(failure.has_value()) ? std::nullopt : failure;
}

bool AbandonAll(const AppBranches& branches, bool write_refused) {
  const AppBranches working = Those(branches, State::kWorking);
  for (const auto& branch : working) branch->Abandon(write_refused);
  return !working.empty();
}

FinishEnd FinishAll(SessionThreads& threads, const AppBranches& branches, Outcome outcome) {
  FinishEnd finish;
  if (outcome != Outcome::kCommitted && outcome != Outcome::kAborted) return finish;
  AppBranches own;
  for (const auto& branch : branches) {
    const State state = branch->state();
    const bool prepared = state == State::kPrepared || state == State::kUnclear;
    // Begin asks no agent, so the agent may lack the privileges to roll this branch back.
    const bool unchecked = outcome == Outcome::kAborted && !branch->enlisted();
    // After a failed PREPARE the session is still ours to clean, whoever finishes.
    if (prepared &&
        (branch->finisher() == Finisher::kApp || state == State::kUnclear || unchecked)) {
      own.push_back(branch);
    } else if (prepared) {
      branch->Over();
    }
  }
  const bool commit = outcome == Outcome::kCommitted;
  std::vector<SessionEnd> ends = RunEach(
      threads, own, [commit](const AppBranchImpl& branch) { return branch.FinishStep(commit); });
  for (size_t i = 0; i < own.size(); ++i) {
    own[i]->FinishEnded(ends[i]);
    if (!commit) own[i]->LeaveUnprepared();
    own[i]->Over();
    if (!ends[i].status.ok()) {
      if (finish.failed.ok()) {
        finish.failed = Status(ends[i].status.code(), "the session of branch " + own[i]->gid() +
                                                          " could not end it, so the agent will: " +
                                                          ends[i].status.message());
      }
    } else if (commit) {
      finish.committed.push_back(own[i]->gid());
    }
  }
  return finish;
}

std::string_view MarkOf(const AppSession& session) {
  // Pools that reset a connection each time take its mark away each time.
  if (session.vote().lost >= kLossesMax) return {};
  std::string& mark = session.vote().mark;
  if (mark.empty()) mark = RandomUuid();
  return mark;
}

void ToProto(const AppSession& session, Finisher finisher, v1::AppHeld* out) {
  if (session.connection_id() != 0) out->set_connection_id(std::to_string(session.connection_id()));
  out->set_finisher(finisher == Finisher::kApp ? v1::FINISHER_APP : v1::FINISHER_AGENT);
  out->set_age_ms(static_cast<uint32_t>(std::clamp<int64_t>(session.age().count(), 0, UINT32_MAX)));
  const std::string_view mark = MarkOf(session);
  if (mark.empty()) return;
  out->set_mark(mark.data(), mark.size());
  out->set_tells(session.tells());
}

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
  if (branch.state() != State::kPrepared && branch.state() != State::kUnclear) {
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
