#include "client/transaction.h"

#include <algorithm>
#include <utility>

#include "client/internal/api/connector.h"
#include "client/internal/transaction/branch_impl.h"
#include "client/internal/transaction/enlist.h"
#include "client/internal/transaction/transaction_impl.h"

namespace assent::client {
namespace {

WorkResult<std::vector<ResultSet>> RunTracked(internal::BranchImpl& branch,
                                              const std::vector<Statement>& statements, bool last) {
  return branch.transaction().Track(
      {branch.gid(), std::ranges::all_of(statements, &Statement::keep_on_error)},
      [&] { return branch.Run(statements, last); });
}

}  // namespace

Result<Agent> Agent::Connect(AgentOptions options) {
  return internal::Connector::ConnectAgent(std::move(options),
                                           std::make_shared<internal::RealClientClock>());
}

Result<Agent> internal::Connector::ConnectAgent(AgentOptions options,
                                                const std::shared_ptr<ClientClock>& clock) {
  if (Forked()) return ForkError();
  std::vector<std::string> endpoints = std::exchange(options.others, {});
  endpoints.insert(endpoints.begin(), options.endpoint);
  for (const std::string& endpoint : endpoints) {
    Status status = internal::CheckEndpoint(endpoint, /*unix_allowed=*/true);
    if (!status.ok()) return status;
  }
  const auto credentials = internal::Credentials::Make(options.tls);
  if (!credentials.ok()) return credentials.status();
  std::vector<std::shared_ptr<internal::AgentImpl>> members;
  for (std::string& endpoint : endpoints) {
    options.endpoint = std::move(endpoint);
    members.push_back(ShareUntilFork(std::make_unique<AgentImpl>(options, *credentials, clock)));
  }
  return Agent(std::make_shared<internal::AgentSet>(std::move(members)));
}

Result<Agent> Client::Agents(const LearnedAgentOptions& options) const {
  if (internal::Forked()) return internal::ForkError();
  if (Status valid = internal::CheckAgentEntries(impl_->options().agents); !valid.ok())
    return valid;
  TlsOptions tls = options.tls.value_or(impl_->options().tls);
  if (!options.tls) tls.server_name.clear();  // That is the coordinators' name.
  auto credentials = internal::Credentials::Make(tls);
  if (!credentials.ok()) return credentials.status();
  AgentOptions each{.endpoint = "", .tls = std::move(tls), .retry_for = options.retry_for};
  return Agent(std::make_shared<internal::AgentSet>(
      std::make_unique<internal::AgentDirectory>(impl_, std::move(each), *std::move(credentials))));
}

const std::string& Agent::endpoint() const { return impl_->options().endpoint; }

WorkResult<std::vector<ResultSet>> Branch::Run(std::vector<Statement> statements) {
  return RunTracked(*impl_, statements, /*last=*/false);
}

WorkResult<std::vector<ResultSet>> Branch::RunLast(std::vector<Statement> statements) {
  return RunTracked(*impl_, statements, /*last=*/true);
}

WorkResult<ResultSet> Branch::RunOne(Statement statement, bool last) {
  WorkResult<std::vector<ResultSet>> results = RunTracked(*impl_, {std::move(statement)}, last);
  if (!results.ok()) return results.error();
  return std::move(results->front());
}

WorkResult<StreamEnd> Branch::ExecuteStream(Statement statement, const RowSink& sink) {
  return impl_->transaction().Track({gid(), statement.keep_on_error},
                                    [&] { return impl_->Stream(statement, sink); });
}

WorkResult<std::string> Branch::Publish(Message message, Dialect dialect) {
  const std::string& traceparent = impl_->transaction().traceparent();
  if (!traceparent.empty() && !message.HasHeader("traceparent"))
    message.headers["traceparent"] = traceparent;
  const Publication publication(message, dialect);
  const WorkResult<ResultSet> published = RunOne(publication.WithParameters(), /*last=*/false);
  if (!published.ok()) return published.error();
  return publication.id();
}

const std::string& Branch::gid() const { return impl_->gid(); }
const std::string& Branch::resource() const { return impl_->resource(); }
const std::vector<ResultSet>& Branch::open_results() const { return impl_->open_results(); }

const std::string& AppBranch::gid() const { return impl_->gid(); }
const std::string& AppBranch::resource() const { return impl_->resource(); }
const std::string& AppBranch::kind() const { return impl_->kind(); }

WorkStatus AppBranch::Prepare() {
  if (auto failure = transaction_->Prepare({impl_})) return failure->error;
  return Done{};
}

WorkStatus AppBranch::Vote(const Agent& agent) {
  if (internal::Forked()) return WorkError{.status = internal::ForkError()};
  return internal::VoteOn(*transaction_, *impl_, *agent.impl_);
}

Status AppBranch::Finish(const CommitResult& result) {
  return transaction_->Finish({impl_}, result.outcome);
}

Transaction::Transaction(std::shared_ptr<internal::TransactionImpl> impl)
    : impl_(std::move(impl)) {}
Transaction::Transaction(Transaction&&) noexcept = default;

Transaction& Transaction::operator=(Transaction&& other) noexcept {
  if (this != &other) {
    if (impl_) impl_->Abandon();
    impl_ = std::move(other.impl_);
  }
  return *this;
}

Transaction::~Transaction() {
  if (impl_) impl_->Abandon();
}

const std::string& Transaction::gtrid() const {
  static const std::string* const none = new std::string;
  (void)impl_->Promote();  // A failure prevents the commit.
  return impl_->local() ? *none : impl_->gtrid();
}

bool Transaction::local() const { return impl_->local(); }
bool Transaction::already_committed() const { return impl_->already_committed(); }
const std::string& Transaction::traceparent() const { return impl_->traceparent(); }

bool Transaction::joined() const { return impl_->joined(); }

std::chrono::milliseconds Transaction::remaining() const { return impl_->deadline().Remaining(); }

TransactionContext Transaction::context() const {
  impl_->local_commit().RuleOut();
  const std::string& id = gtrid();
  return {id, remaining(), impl_->token()};
}

WorkResult<Branch> Transaction::Open(const Agent& agent, std::string resource,
                                     OpenOptions options) {
  auto branch = impl_->Track({}, [&] {
    return internal::OpenBranch(impl_, {agent.impl_, std::move(resource), std::move(options)});
  });
  if (!branch.ok()) return branch.error();
  return Branch(*std::move(branch));
}

WorkResult<std::vector<Branch>> Transaction::OpenAll(std::vector<Opening> openings) {
  std::vector<internal::BranchToOpen> wanted;
  for (Opening& opening : openings) {
    wanted.push_back(
        {opening.agent.impl_, std::move(opening.resource), std::move(opening.options)});
  }
  auto opened = impl_->Track({}, [&] { return internal::OpenBranches(impl_, std::move(wanted)); });
  if (!opened.ok()) return opened.error();
  std::vector<Branch> branches;
  for (auto& branch : *opened) branches.push_back(Branch(std::move(branch)));
  return branches;
}

WorkResult<AppBranch> Transaction::Enlist(const Agent& agent, std::string resource,
                                          AppSession session, EnlistOptions options) {
  return EnlistIn(impl_, agent, std::move(resource), std::move(session), std::move(options));
}

WorkResult<AppBranch> Transaction::EnlistIn(const std::shared_ptr<internal::TransactionImpl>& impl,
                                            const Agent& agent, std::string resource,
                                            AppSession session, EnlistOptions options) {
  // Only an agent can check a role or register another attempt.
  const bool needs_agent = !options.role.empty() || !options.again.empty();
  const auto loan = options.loan ? std::make_shared<internal::LentSession>(*options.loan) : nullptr;
  using Enlisted = WorkResult<std::shared_ptr<internal::AppBranchImpl>>;
  auto branch = impl->Track({.promotes = needs_agent}, [&]() -> Enlisted {
    if (options.loan && (!options.loan->give_back || options.finisher || !impl->joined())) {
      return WorkError{
          .status = InvalidArgument("the loan of the session of '" + resource +
                                    "' needs a join and give_back, and takes no finisher"),
          .resource = resource};
    }
    if (internal::LocalPhase* phase = impl->local_phase(); phase != nullptr && !needs_agent) {
      auto added = phase->Add({resource, session, options.finisher, options.dialect});
      if (!added.ok() || *added) return added;
    }
    return internal::EnlistBranch(
        *impl, {agent.impl_, std::move(resource), std::move(session), std::move(options), loan});
  });
  if (!branch.ok()) return branch.error();
  return AppBranch(*std::move(branch), impl);
}

std::vector<AppBranch> Transaction::app_branches() const {
  std::vector<AppBranch> branches;
  for (auto& held : impl_->held()) branches.push_back(AppBranch(std::move(held), impl_));
  return branches;
}

WorkStatus Transaction::Prepare() {
  if (auto failure = impl_->Prepare(impl_->held())) return failure->error;
  return Done{};
}

Result<uint64_t> Transaction::Lock(const std::string& name, const LockOptions& options) {
  const bool may_fail = !impl_->strict() || options.wait.count() == 0;
  const auto token = impl_->Track({"lock", may_fail}, [&]() -> WorkResult<uint64_t> {
    const Result<uint64_t> taken = impl_->Lock(name, options);
    if (!taken.ok()) return WorkError{.status = taken.status()};
    return *taken;
  });
  if (!token.ok()) return token.status();
  return *token;
}

void Transaction::RollbackOnly(std::string why) { impl_->RollbackOnly(std::move(why)); }

std::optional<WorkError> Transaction::failure() const { return impl_->failure(); }

CommitResult Transaction::Commit(CommitOptions options) { return impl_->Commit(options); }

CommitResult Transaction::Decide(std::chrono::milliseconds retry_for) {
  return impl_->Decide(retry_for);
}

CommitResult Transaction::Rollback(std::chrono::milliseconds retry_for) {
  return impl_->Rollback(retry_for);
}

}  // namespace assent::client
