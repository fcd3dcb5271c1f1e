// A transfer through the agents' adapters and the bare log of raw-logged: what agent-held would
// cost if libassent, the agents and assentd had nothing to do but pass its messages and force one
// record. Each session has a thread, which hears one byte for the work and one for the commit.
#include <sys/socket.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/make_resource_manager.h"
#include "tests/bench/worker.h"

namespace assent::bench {
namespace {

constexpr char kWork = 'w';
constexpr char kCommit = 'c';

// One branch after the other in one database.
class BareAgent {
 public:
  // `id`: of the transfer that is under way.
  BareAgent(const House& house, const Ledger& ledger, int64_t account,
            const std::atomic<int64_t>& id)
      : house_(house), ledger_(ledger), account_(account), id_(id) {}
  ~BareAgent() {
    if (!thread_.joinable()) return;
    ::shutdown(near_.get(), SHUT_RDWR);
    thread_.join();
  }
  BareAgent(const BareAgent&) = delete;
  BareAgent& operator=(const BareAgent&) = delete;

  Status Start(const BarePort& port) {
    adapters::ConnectOptions connect = ledger_.connect;
    connect.cluster = kCluster;
    auto manager = adapters::MakeResourceManager(InMariadb() ? "mariadb" : "postgresql", connect);
    if (!manager.ok()) return manager.status();
    manager_ = *std::move(manager);
    if (Status opened = Take(manager_->OpenWorkSession(), &session_); !opened.ok()) return opened;
    if (!session_->AttachedWhenPrepared()) {
      Status opened = Take(manager_->OpenFinishSession(), &finisher_);
      if (!opened.ok()) return opened;
    }
    auto near = port.Connect();
    if (!near.ok()) return near.status();
    near_ = *std::move(near);
    thread_ = std::thread([this, far = port.Accept()] { Serve(far); });
    return Ok();
  }

  void Tell(char step) const { SendByte(near_, step); }
  Status Wait() {
    char done = 0;
    if (ReceiveByte(near_, &done)) return Ok();
    thread_.join();
    return Internal(ledger_.connect.resource + ": " + failure_);
  }

 private:
  // Another than the bench's, so that its agents leave these branches alone.
  static constexpr char kCluster[] = "raw";

  template <typename Session>
  static Status Take(std::variant<Session, adapters::WorkError> opened, Session* session) {
    if (auto* error = std::get_if<adapters::WorkError>(&opened)) return Unavailable(error->detail);
    *session = std::get<Session>(std::move(opened));
    return Ok();
  }

  bool InMariadb() const { return &ledger_ == &house_.in_mariadb; }

  void Serve(const net::Fd& far) {
    for (char step = 0; ReceiveByte(far, &step);) {
      if (!(step == kWork ? Work() : Commit())) break;
      SendByte(far, step);
    }
    ::shutdown(far.get(), SHUT_RDWR);
  }

  bool Fail(std::string why) {
    failure_ = std::move(why);
    return false;
  }

  bool Work() {
    const int64_t id = id_;
    gid_ = {.gtrid = {.cluster = kCluster, .incarnation = static_cast<uint64_t>(id)},
            .bqual = {.resource = ledger_.connect.resource, .branch = 1, .attempt = 1}};
    const TransferSql& sql = InMariadb() ? kMariadbSql : kPostgresSql;
    const int64_t change = InMariadb() ? MariadbChange(house_, id) : PostgresChange(id);
    const std::vector<adapters::Statement> statements = {{sql.update, {change, account_}},
                                                         {sql.insert, {id, account_, change}}};
    session_->Announce(statements, /*prepare=*/true);
    // As an agent has it by default.
    if (auto error = session_->Start(gid_, {.lock_timeout = std::chrono::seconds(5)})) {
      return Fail(error->detail);
    }
    for (const adapters::Statement& statement : statements) {
      auto answer = session_->Execute(statement.sql, statement.parameters, false);
      if (auto* error = std::get_if<adapters::WorkError>(&answer)) return Fail(error->detail);
    }
    vote_ = session_->Prepare();
    return vote_.vote == adapters::Vote::kYes || Fail(vote_.error.detail);
  }

  bool Commit() {
    constexpr auto kWord = adapters::JournalWord::kNothing;
    const adapters::FinishAnswer answer =
        finisher_ ? finisher_->Commit(gid_, vote_.evidence, kWord)
                  : session_->FinishPrepared(adapters::Decision::kCommit, vote_.evidence, kWord);
    return answer.finish == adapters::Finish::kDone || Fail(answer.detail);
  }

  const House& house_;
  const Ledger& ledger_;
  const int64_t account_;
  const std::atomic<int64_t>& id_;
  net::Fd near_;
  // The thread's, while it runs.
  std::unique_ptr<adapters::ResourceManager> manager_;
  std::unique_ptr<adapters::WorkSession> session_;
  std::unique_ptr<adapters::FinishSession> finisher_;
  Gid gid_;
  adapters::PrepareAnswer vote_;
  std::string failure_;
  std::thread thread_;
};

class RelayedWorker final : public Worker {
 public:
  explicit RelayedWorker(net::Fd log) : log_(std::move(log)) {}

  Status Add(const House& house, const Ledger& ledger, int64_t account) {
    auto port = BarePort::Open();
    if (!port.ok()) return port.status();
    agents_.push_back(std::make_unique<BareAgent>(house, ledger, account, id_));
    return agents_.back()->Start(*port);
  }

  Status Transfer(int64_t id) override {
    calls_.Begin();
    id_ = id;
    if (Status worked = All(kWork); !worked.ok()) return worked;
    calls_.End(Call::kWork);
    if (Status recorded = BareLog::Record(log_); !recorded.ok()) return recorded;
    calls_.End(Call::kCommit);
    Status committed = All(kCommit);
    calls_.End(Call::kFinish);
    return committed;
  }

 private:
  Status All(char step) {
    for (const auto& agent : agents_) agent->Tell(step);
    for (const auto& agent : agents_) {
      if (Status done = agent->Wait(); !done.ok()) return done;
    }
    return Ok();
  }

  const net::Fd log_;
  std::atomic<int64_t> id_ = 0;
  std::vector<std::unique_ptr<BareAgent>> agents_;
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeRawRelayed(const House& house, int64_t account) {
  auto log = house.bare_log->Connect();
  if (!log.ok()) return log.status();
  auto worker = std::make_unique<RelayedWorker>(*std::move(log));
  for (const Ledger& ledger : house.in_postgres) {
    if (Status added = worker->Add(house, ledger, account); !added.ok()) return added;
  }
  if (Status added = worker->Add(house, house.in_mariadb, account); !added.ok()) return added;
  return std::unique_ptr<Worker>(std::move(worker));
}

}  // namespace assent::bench
