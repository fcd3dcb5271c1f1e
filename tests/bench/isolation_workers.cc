#include "tests/bench/isolation_workers.h"

#include <atomic>
#include <thread>

namespace assent::bench {

namespace {

constexpr int64_t kHotAccounts = 8;
constexpr int64_t kSnapshotReaders = 8;
constexpr std::chrono::milliseconds kSnapshotPeriod{400};  // For each reader.

Result<int64_t> SnapshotTotal(const House& house) {
  std::vector<Ledger> ledgers = house.in_postgres;
  ledgers.push_back(house.in_mariadb);
  std::vector<std::string> resources;
  resources.reserve(ledgers.size());
  for (const Ledger& ledger : ledgers) resources.push_back(ledger.connect.resource);
  auto snapshot = client::Client(house.client).Snapshot(resources);
  if (!snapshot.ok()) return snapshot.status();
  int64_t total = 0;
  for (const Ledger& ledger : ledgers) {
    const auto branch = snapshot->Open(
        ledger.agent, ledger.connect.resource,
        {.statements = {{"SELECT concat(sum(balance)) FROM accounts", {}}}, .prepare = true});
    if (!branch.ok()) return branch.status();
    total += std::stoll(branch->open_results().at(0).rows.at(0).at(0).AsText().value());
  }
  (void)snapshot->Commit();
  return total;
}

// Fails the measurement if a total is wrong, or if the reader cannot keep its rate.
class BesideSnapshots final : public Worker {
 public:
  BesideSnapshots(const House& house, int64_t reader, int64_t total, std::unique_ptr<Worker> writer)
      : writer_(std::move(writer)),
        reader_([this, &house, reader, total](const std::stop_token& stop) {
          auto due = std::chrono::steady_clock::now() + kSnapshotPeriod * reader / kSnapshotReaders;
          for (; !stop.stop_requested() && failure_.ok(); due += kSnapshotPeriod) {
            std::this_thread::sleep_until(due);
            const Result<int64_t> found = SnapshotTotal(house);
            if (!found.ok()) failure_ = Internal(found.status().message());
            if (found.ok() && *found != total) failure_ = Internal("a snapshot has a wrong total");
            if (std::chrono::steady_clock::now() > due + 2 * kSnapshotPeriod)
              failure_ = Internal("fewer than 20 snapshots a second");
          }
          stopped_ = true;
        }) {}

  Status Transfer(int64_t id) override { return stopped_ ? failure_ : writer_->Transfer(id); }

 private:
  const std::unique_ptr<Worker> writer_;
  Status failure_;  // The reader's until stopped_.
  std::atomic<bool> stopped_ = false;
  std::jthread reader_;
};

struct IsolationPlan {
  client::TransactionIsolation global{};
  client::Isolation local{};
  const char* hot_read = nullptr;  // Also reads one of the hot accounts, with this locking clause.
};

class IsolatedWorker final : public Worker {
 public:
  IsolatedWorker(const House& house, int64_t account, IsolationPlan plan)
      : house_(house), client_(house.client), account_(account), plan_(plan) {}

  Status Transfer(int64_t id) override {
    client::BeginOptions begin{.isolation = plan_.global};
    std::vector<client::Opening> openings;
    const auto add = [&](const Ledger& ledger, const TransferSql& sql, int64_t change) {
      client::OpenOptions open{
          .isolation = plan_.local,
          .statements = {{sql.update, {change, account_}}, {sql.insert, {id, account_, change}}},
          .prepare = true};
      if (plan_.hot_read != nullptr) open.statements.insert(open.statements.begin(), HotRead(id));
      begin.branches.push_back({ledger.connect.resource});
      openings.push_back({ledger.agent, ledger.connect.resource, std::move(open)});
    };
    for (const Ledger& ledger : house_.in_postgres) add(ledger, kPostgresSql, PostgresChange(id));
    add(house_.in_mariadb, kMariadbSql, MariadbChange(house_, id));
    auto transaction = client_.Begin(std::move(begin));
    if (!transaction.ok()) return transaction.status();
    if (plan_.hot_read == nullptr) {
      if (auto all = transaction->OpenAll(std::move(openings)); !all.ok()) return all.status();
    } else {
      // In one order, which avoids deadlocks across the databases.
      for (const client::Opening& one : openings) {
        if (auto branch = transaction->Open(one.agent, one.resource, one.options); !branch.ok())
          return branch.status();
      }
    }
    return ToStatus(transaction->Commit({.ack = house_.ack}), house_.ack);
  }

 private:
  client::Statement HotRead(int64_t id) const {
    return {"SELECT balance FROM accounts WHERE id IN (" + std::to_string(account_) + ", " +
                std::to_string((id + account_) % kHotAccounts) + ") ORDER BY id" + plan_.hot_read,
            {}};
  }

  const House& house_;
  client::Client client_;
  const int64_t account_;
  const IsolationPlan plan_;
};

std::unique_ptr<Worker> Isolated(const House& house, int64_t account, IsolationPlan plan) {
  return std::make_unique<IsolatedWorker>(house, account, plan);
}

}  // namespace

Result<std::unique_ptr<Worker>> MakeLocallySerializable(const House& house, int64_t account) {
  return Isolated(house, account, {.local = client::Isolation::kSerializable});
}

Result<std::unique_ptr<Worker>> MakeSerializable(const House& house, int64_t account) {
  return Isolated(house, account, {.global = client::TransactionIsolation::kSerializable});
}

Result<std::unique_ptr<Worker>> MakeHotSerializable(const House& house, int64_t account) {
  return Isolated(house, account,
                  {.global = client::TransactionIsolation::kSerializable, .hot_read = ""});
}

Result<std::unique_ptr<Worker>> MakeHotForUpdate(const House& house, int64_t account) {
  return Isolated(house, account, {.hot_read = " FOR UPDATE"});
}

Result<std::unique_ptr<Worker>> MakeBesideSnapshots(const House& house, int64_t account) {
  auto writer = MakeAgentHeld(house, account);
  if (!writer.ok() || account >= kSnapshotReaders) return writer;
  const Result<int64_t> total = SnapshotTotal(house);
  if (!total.ok()) return total.status();
  return std::unique_ptr<Worker>(
      std::make_unique<BesideSnapshots>(house, account, *total, *std::move(writer)));
}

}  // namespace assent::bench
