#include "tests/bench/workers/isolation_workers.h"

#include <deque>
#include <future>
#include <mutex>
#include <thread>

namespace assent::bench {

namespace {

constexpr int64_t kHotAccounts = 8;
constexpr std::chrono::milliseconds kSnapshotPeriod{50};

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

// Starts snapshots at a fixed rate, however long they take. A refusal or a wrong total fails the
// measurement.
class BesideSnapshots final : public Worker {
 public:
  BesideSnapshots(const House& house, int64_t total, std::unique_ptr<Worker> writer)
      : house_(house),
        total_(total),
        writer_(std::move(writer)),
        starter_([this](const std::stop_token& stop) { StartReaders(stop); }) {}

  Status Transfer(int64_t id) override {
    {
      const std::lock_guard lock(mutex_);
      if (!failure_.ok()) return failure_;
      calls_.Begin();
      if (!latencies_.empty()) {
        calls_.Set(Call::kSnapshot, latencies_.front());
        latencies_.pop_front();
      }
    }
    return writer_->Transfer(id);
  }

 private:
  void StartReaders(const std::stop_token& stop) {
    std::vector<std::future<void>> readers;
    for (auto due = std::chrono::steady_clock::now(); !stop.stop_requested();
         due += kSnapshotPeriod) {
      std::this_thread::sleep_until(due);
      std::erase_if(readers, [](const auto& one) {
        return one.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
      });
      readers.push_back(std::async(std::launch::async, &BesideSnapshots::Read, this, due));
    }
  }

  void Read(std::chrono::steady_clock::time_point due) {
    const Result<int64_t> found = SnapshotTotal(house_);
    const std::lock_guard lock(mutex_);
    latencies_.push_back(std::chrono::steady_clock::now() - due);
    if (!found.ok()) failure_ = Internal(found.status().message());
    if (found.ok() && *found != total_) failure_ = Internal("a snapshot has a wrong total");
  }

  const House& house_;
  const int64_t total_;
  const std::unique_ptr<Worker> writer_;
  std::mutex mutex_;
  Status failure_;
  std::deque<std::chrono::nanoseconds> latencies_;
  std::jthread starter_;
};

Result<std::unique_ptr<Worker>> WithSnapshots(MakeWorker make, const House& house,
                                              int64_t account) {
  auto writer = make(house, account);
  if (!writer.ok() || account > 0) return writer;
  const Result<int64_t> total = SnapshotTotal(house);
  if (!total.ok()) return total.status();
  return std::unique_ptr<Worker>(
      std::make_unique<BesideSnapshots>(house, *total, *std::move(writer)));
}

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
  return WithSnapshots(MakeAgentHeld, house, account);
}

Result<std::unique_ptr<Worker>> MakeAppHeldBesideSnapshots(const House& house, int64_t account) {
  return WithSnapshots(MakeAppHeld, house, account);
}

}  // namespace assent::bench
