// Half a transfer: its two statements in one database of PostgreSQL, on the worker's connection.
#include "base/random.h"
#include "tests/bench/guarded_sql.h"

namespace assent::bench {
namespace {

enum class Method { kLocal, kBareOnePhase, kTwoPhase, kOnePhase };

class SingleWriter final : public Worker {
 public:
  static Result<std::unique_ptr<Worker>> Make(const House& house, int64_t account, Method method) {
    auto postgres = Postgres::Open(house.in_postgres.front().connect);
    if (!postgres.ok()) return postgres.status();
    auto guards = GuardedSql::For(**postgres);
    if (!guards.ok()) return guards.status();
    auto echo = house.bare_log->ConnectEcho();
    if (!echo.ok()) return echo.status();
    return std::unique_ptr<Worker>(new SingleWriter(house, account, method, *std::move(postgres),
                                                    *std::move(guards), *std::move(echo)));
  }

  Status Transfer(int64_t id) override {
    if (method_ == Method::kBareOnePhase) return BareOnePhase(id);
    if (method_ == Method::kLocal) {
      Status status = Run("BEGIN");
      if (status.ok()) status = Write(id);
      return status.ok() ? Run("COMMIT") : status;
    }
    auto transaction = client_.Begin(options_);
    if (!transaction.ok()) return transaction.status();
    if (Status written = Write(id); !written.ok()) return written;
    return ToStatus(transaction->Commit(), client::Acknowledgement::kApplied);
  }

 private:
  SingleWriter(const House& house, int64_t account, Method method,
               std::unique_ptr<Postgres> postgres, GuardedSql guards, net::Fd echo)
      : client_(house.client),
        account_(account),
        method_(method),
        postgres_(std::move(postgres)),
        guards_(std::move(guards)),
        echo_(std::move(echo)) {
    client::AppSession session(
        postgres_->backend_pid(), [this](const std::string& sql) { return postgres_->Start(sql); },
        [this] { return postgres_->WaitTold(); });
    options_.branches = {{house.in_postgres.front().connect.resource, std::move(session), {}}};
    options_.one_phase = method == Method::kOnePhase;
  }

  Status Await(const Status& sent) { return sent.ok() ? postgres_->Wait() : sent; }
  Status Run(const std::string& sql) { return Await(postgres_->Start(sql)); }

  Status Write(int64_t id) {
    const Status updated = Await(postgres_->StartUpdate(PostgresChange(id), account_));
    return updated.ok() ? Await(postgres_->StartInsert(id, account_, PostgresChange(id))) : updated;
  }

  // The statements of a one-phase commit, and a message of one byte for its permission.
  Status BareOnePhase(int64_t id) {
    const adapters::Kind& kind = *adapters::FindKind("postgresql");
    const Gid gid{.gtrid = {.cluster = "raw", .incarnation = static_cast<uint64_t>(id)},
                  .bqual = {.resource = "single", .attempt = 1}};
    adapters::BranchStatements sql = kind.statements(gid);
    kind.vote_itself(gid, {mark_, ""}, &sql);
    guards_.AddTo(gid, &sql);
    kind.commit_in_one_phase(gid, &sql);
    Status status = Run(sql.begin.front());
    if (status.ok()) status = Write(id);
    if (status.ok()) status = Run(sql.one_phase_check);
    if (status.ok()) status = BareLog::Call(echo_, BareLog::Ask::kEcho);
    return status.ok() ? Run(sql.one_phase_commit) : status;
  }

  client::Client client_;
  const int64_t account_;
  const Method method_;
  const std::unique_ptr<Postgres> postgres_;
  const GuardedSql guards_;
  const net::Fd echo_;
  const std::string mark_ = RandomUuid();
  client::BeginOptions options_;
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeRawLocal(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kLocal);
}

Result<std::unique_ptr<Worker>> MakeRawOnePhase(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kBareOnePhase);
}

Result<std::unique_ptr<Worker>> MakeOneWriter(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kTwoPhase);
}

Result<std::unique_ptr<Worker>> MakeOnePhase(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kOnePhase);
}

}  // namespace assent::bench
