#include "tests/bench/workers/service_workers.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "adapters/common/branch_statements.h"
#include "base/random.h"

namespace assent::bench {
namespace {

using Session = std::unique_ptr<LedgerSession>;

Side CallerSide(std::optional<Side> called) {
  return called == Side::kPostgres ? Side::kMariadb : Side::kPostgres;
}

// A held session returns shortly after the caller's commit, so a worker needs two. Thread-safe.
class SessionPool {
 public:
  static constexpr size_t kSize = 2;

  ~SessionPool() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return idle_.size() == all_.size(); });
  }

  void Add(Session session) { GiveBack(all_.emplace_back(std::move(session)).get()); }
  LedgerSession* Take() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return !idle_.empty(); });
    LedgerSession* session = idle_.front();
    idle_.pop_front();
    return session;
  }
  void GiveBack(LedgerSession* session) {
    const std::lock_guard lock(mutex_);
    idle_.push_back(session);
    changed_.notify_all();
  }

 private:
  std::vector<Session> all_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<LedgerSession*> idle_;
};

class ServicesWorker final : public Worker {
 public:
  ServicesWorker(const House& house, int64_t account, bool joins, Session first)
      : caller_(house.client),
        service_(house.service_client),
        account_(account),
        joins_(joins),
        first_(std::move(first)) {}

  SessionPool& pool() { return pool_; }

  Status Transfer(int64_t id) override {
    if (lost_session_) return Internal("a called service had to release its session");
    calls_.Begin();
    auto transaction =
        caller_.Begin({.branches = {{first_->ledger().connect.resource, first_->app_session()}}});
    if (!transaction.ok()) return transaction.status();
    calls_.End(Call::kBegin);
    if (Status written = first_->Write(id, account_); !written.ok()) return written;
    return joins_ ? CallAndCommit(*transaction, id) : WriteAndCommit(*transaction, id);
  }

 private:
  Status WriteAndCommit(client::Transaction& transaction, int64_t id) {
    LedgerSession* second = pool_.Take();
    Status status = Write(transaction, *second, id, {});
    if (status.ok()) status = Commit(transaction);
    pool_.GiveBack(second);
    return status;
  }

  Status CallAndCommit(client::Transaction& transaction, int64_t id) {
    const client::JoinResult joined = service_.RunJoin(
        transaction.context(), {}, [&](client::Transaction& work) -> Result<std::string> {
          LedgerSession* second = pool_.Take();
          client::Loan loan{[this, second](bool reusable) {
            if (!reusable) lost_session_ = true;
            pool_.GiveBack(second);
          }};
          const Status written = Write(work, *second, id, std::move(loan));
          return written.ok() ? Result<std::string>(std::string()) : written;
        });
    return joined.ok() ? Commit(transaction) : Internal(joined.status.message());
  }

  Status Write(client::Transaction& transaction, LedgerSession& session, int64_t id,
               std::optional<client::Loan> loan) const {
    const Ledger& ledger = session.ledger();
    client::EnlistOptions options;
    options.loan = std::move(loan);
    const auto branch = transaction.Enlist(ledger.agent, ledger.connect.resource,
                                           session.app_session(), std::move(options));
    return branch.ok() ? session.Write(id, account_) : branch.status();
  }

  Status Commit(client::Transaction& transaction) {
    calls_.End(Call::kWork);
    Status committed = ToStatus(transaction.Commit(), client::Acknowledgement::kApplied);
    calls_.End(Call::kCommit);
    return committed;
  }

  client::Client caller_;
  client::Client service_;
  const int64_t account_;
  const bool joins_;
  const Session first_;
  std::atomic<bool> lost_session_ = false;
  SessionPool pool_;
};

// Runs the statements of a verified session. Its gids are of another cluster than the bench's.
class RawBranch {
 public:
  RawBranch(const House& house, Session session, Side side)
      : session_(std::move(session)),
        kind_(*adapters::FindKind(side == Side::kPostgres ? "postgresql" : house.second_kind)) {
    const auto use = kind_.position_need == adapters::PositionNeed::kAlways
                         ? adapters::PositionUse::kRead
                         : adapters::PositionUse::kNone;
    terms_.mark = {RandomUuid(), std::to_string(session_->app_session().connection_id()), true,
                   use};
  }

  Status BeginAndWrite(int64_t id, int64_t account) {
    const bool first = sql_.mark.empty();
    sql_ = adapters::StatementsFor(
        kind_,
        {.gtrid = {.cluster = "raw", .incarnation = static_cast<uint64_t>(id)},
         .bqual = {.resource = "services", .attempt = 1}},
        terms_);
    if (first) sql_.begin.insert(sql_.begin.begin(), sql_.mark);
    sql_.begin.insert(sql_.begin.end(), sql_.tag.begin(), sql_.tag.end());
    if (!sql_.steps.position.empty()) sql_.prepare.push_back(sql_.steps.position);
    Status status = session_->Start(sql_.begin);
    if (status.ok()) status = Wait();
    return status.ok() ? session_->Write(id, account) : status;
  }
  Status StartPrepare() { return session_->Start(sql_.prepare); }
  Status StartCommit() { return session_->Start(sql_.steps.commit); }
  Status Wait() { return session_->Wait(); }

 private:
  const Session session_;
  const adapters::Kind& kind_;
  adapters::BranchTerms terms_{.remaining = std::chrono::minutes(1), .tells = true};
  adapters::BranchStatements sql_;
};

class RawServicesWorker final : public Worker {
 public:
  RawServicesWorker(const House& house, int64_t account, std::optional<Side> called, Session first,
                    Session second, net::Fd log, net::Fd echo)
      : account_(account),
        called_(called),
        first_(house, std::move(first), CallerSide(called)),
        second_(house, std::move(second), called.value_or(Side::kMariadb)),
        log_(std::move(log)),
        echo_(std::move(echo)) {}

  Status Transfer(int64_t id) override {
    Status status = first_.BeginAndWrite(id, account_);
    if (status.ok() && called_) status = Echo();  // StartJoin
    if (status.ok()) status = Echo();             // AddBranch
    if (status.ok()) status = second_.BeginAndWrite(id, account_);
    if (status.ok()) status = called_ ? PrepareInTurn() : Both(&RawBranch::StartPrepare);
    if (status.ok()) status = BareLog::Record(log_);
    if (status.ok()) status = Both(&RawBranch::StartCommit);
    return status.ok() && called_ ? Echo() : status;  // The service's report.
  }

 private:
  Status Echo() const { return BareLog::Call(echo_, BareLog::Ask::kEcho); }

  Status PrepareInTurn() {
    Status status = second_.StartPrepare();
    if (status.ok()) status = second_.Wait();
    if (status.ok()) status = Echo();  // FinishJoin
    if (status.ok()) status = first_.StartPrepare();
    return status.ok() ? first_.Wait() : status;
  }

  Status Both(Status (RawBranch::*start)()) {
    RawBranch& postgres = called_ == Side::kPostgres ? second_ : first_;
    RawBranch& mariadb = called_ == Side::kPostgres ? first_ : second_;
    Status status = (postgres.*start)();
    if (status.ok()) status = (mariadb.*start)();
    return status.ok() ? postgres.Wait() : status;
  }

  const int64_t account_;
  const std::optional<Side> called_;
  RawBranch first_;
  RawBranch second_;
  const net::Fd log_;
  const net::Fd echo_;
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeServices(const House& house, int64_t account,
                                             std::optional<Side> called) {
  auto first = LedgerSession::Open(house, CallerSide(called));
  if (!first.ok()) return first.status();
  auto worker =
      std::make_unique<ServicesWorker>(house, account, called.has_value(), *std::move(first));
  for (size_t i = 0; i < (called ? SessionPool::kSize : 1); ++i) {
    auto second = LedgerSession::Open(house, called.value_or(Side::kMariadb));
    if (!second.ok()) return second.status();
    worker->pool().Add(*std::move(second));
  }
  return std::unique_ptr<Worker>(std::move(worker));
}

Result<std::unique_ptr<Worker>> MakeRawServices(const House& house, int64_t account,
                                                std::optional<Side> called) {
  auto first = LedgerSession::Open(house, CallerSide(called));
  if (!first.ok()) return first.status();
  auto second = LedgerSession::Open(house, called.value_or(Side::kMariadb));
  if (!second.ok()) return second.status();
  auto log = house.bare_log->Connect();
  if (!log.ok()) return log.status();
  auto echo = house.bare_log->ConnectEcho();
  if (!echo.ok()) return echo.status();
  return std::unique_ptr<Worker>(
      std::make_unique<RawServicesWorker>(house, account, called, *std::move(first),
                                          *std::move(second), *std::move(log), *std::move(echo)));
}

}  // namespace assent::bench
