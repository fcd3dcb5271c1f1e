// The interface of a transfer mode, and its per-thread state. A new mode needs a row in crew.cc and
// a factory function.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>

#include "base/status.h"
#include "client/assent.h"
#include "tests/bench/transfer-src/house.h"
#include "tests/bench/workers/calls.h"

namespace assent::bench {

// The same work in every mode: in each database one UPDATE of the worker's own account and one
// INSERT of the transfer. An amount of 1 goes from each PostgreSQL database to MariaDB for even
// ids, and back for odd ones.
inline int64_t PostgresChange(int64_t id) { return id % 2 == 0 ? -1 : 1; }
inline int64_t MariadbChange(const House& house, int64_t id) {
  return -PostgresChange(id) * std::ssize(house.in_postgres);
}

struct TransferSql {
  const char* update;
  const char* insert;
};
inline constexpr TransferSql kPostgresSql{
    "UPDATE accounts SET balance = balance + $1::bigint WHERE id = $2",
    "INSERT INTO transfers(id, account, amount) VALUES ($1, $2, $3)"};
inline constexpr TransferSql kMariadbSql{
    "UPDATE accounts SET balance = balance + ? WHERE id = ?",
    "INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)"};

// Used by one thread. Its connections are open once it is created.
class Worker {
 public:
  virtual ~Worker() = default;
  // `id` must be unused. OK: committed in both databases. ABORTED: in neither. Any other status
  // ends the benchmark.
  virtual Status Transfer(int64_t id) = 0;

  // Of the last transfer that was committed.
  const CallTimes& calls() const { return calls_; }

 protected:
  CallTimes calls_;
};

// OK: committed, and applied where `ack` asks for that. ABORTED: in no database. Otherwise
// INTERNAL.
Status ToStatus(const client::CommitResult& result, client::Acknowledgement ack);

// `account` exists in both databases, and no other worker uses it.
using MakeWorker =
    std::function<Result<std::unique_ptr<Worker>>(const House& house, int64_t account)>;

Result<std::unique_ptr<Worker>> MakeRawOverlapped(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeRawLogged(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeRawChecked(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeRawGuarded(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeRawLocal(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeOneWriter(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeOnePhase(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeAppHeld(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeAgentHeld(const House& house, int64_t account);
Result<std::unique_ptr<Worker>> MakeThreePhase(const House& house, int64_t account);

}  // namespace assent::bench
