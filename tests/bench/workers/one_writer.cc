// Half a transfer: its two statements in one PostgreSQL database, on the worker's connection.
#include "tests/bench/workers/sessions.h"

namespace assent::bench {
namespace {

enum class Method { kLocal, kTwoPhase, kOnePhase };

class SingleWriter final : public Worker {
 public:
  static Result<std::unique_ptr<Worker>> Make(const House& house, int64_t account, Method method) {
    auto postgres = Postgres::Open(house.in_postgres.front().connect);
    if (!postgres.ok()) return postgres.status();
    return std::unique_ptr<Worker>(new SingleWriter(house, account, method, *std::move(postgres)));
  }

  Status Transfer(int64_t id) override {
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
               std::unique_ptr<Postgres> postgres)
      : client_(house.client), account_(account), method_(method), postgres_(std::move(postgres)) {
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

  client::Client client_;
  const int64_t account_;
  const Method method_;
  const std::unique_ptr<Postgres> postgres_;
  client::BeginOptions options_;
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeRawLocal(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kLocal);
}

Result<std::unique_ptr<Worker>> MakeOneWriter(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kTwoPhase);
}

Result<std::unique_ptr<Worker>> MakeOnePhase(const House& house, int64_t account) {
  return SingleWriter::Make(house, account, Method::kOnePhase);
}

}  // namespace assent::bench
