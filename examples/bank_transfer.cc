// A minimal program that handles every outcome: transfers money from an account in PostgreSQL to
// one in MariaDB. Both databases have account(id INT PRIMARY KEY, balance BIGINT).
//
//   bank_transfer COORDINATOR PG_AGENT MARIADB_AGENT FROM TO AMOUNT
//   bank_transfer 127.0.0.1:7400 127.0.0.1:7410 127.0.0.1:7420 1 2 50
//
// Exit codes: 0 committed, 1 aborted, 2 usage error, 3 outcome unknown or expired.
#include <charconv>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>

#include "client/assent.h"

namespace client = assent::client;

namespace {

// Runs the statements of the transaction. Returns false if it must be rolled back.
bool Move(client::Transaction& transaction, const client::Agent& pg_agent,
          const client::Agent& my_agent, int64_t from, int64_t to, int64_t amount) {
  auto orders = transaction.Open(pg_agent, "orders_pg");
  if (!orders.ok()) return std::cerr << orders.status().ToString() << "\n", false;
  auto stock = transaction.Open(my_agent, "stock_my");
  if (!stock.ok()) return std::cerr << stock.status().ToString() << "\n", false;

  auto taken = orders->Execute(
      "UPDATE account SET balance = balance - $1 WHERE id = $2 AND balance >= $1", amount, from);
  if (!taken.ok()) return std::cerr << taken.status().ToString() << "\n", false;
  auto given = stock->Execute("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to);
  if (!given.ok()) return std::cerr << given.status().ToString() << "\n", false;
  // An UPDATE that matches no row is not a database error, so check the row counts.
  if (taken->rows_affected != 1)
    return std::cerr << "no such account, or not enough money\n", false;
  if (given->rows_affected != 1) return std::cerr << "no such target account\n", false;
  return true;
}

int Report(const client::CommitResult& result) {
  std::cout << result.ToString() << "\n";
  switch (result.outcome) {
    case client::Outcome::kCommitted:
      return 0;
    case client::Outcome::kAborted:
      if (result.abort.retryable()) std::cout << "the error is transient: retry the transfer\n";
      return 1;
    case client::Outcome::kUnknown:  // Keep the gtrid and query the outcome later.
    case client::Outcome::kExpired:  // No longer retained: inspect the databases.
      return 3;
  }
  return 3;
}

int Transfer(char** argv, int64_t from, int64_t to, int64_t amount) {
  auto coordinator = client::Client::Connect({.endpoints = {argv[1]}, .safeguards = true});
  if (!coordinator.ok()) return std::cerr << coordinator.status().ToString() << "\n", 2;
  auto pg_agent = client::Agent::Connect({.endpoint = argv[2]});
  if (!pg_agent.ok()) return std::cerr << pg_agent.status().ToString() << "\n", 2;
  auto my_agent = client::Agent::Connect({.endpoint = argv[3]});
  if (!my_agent.ok()) return std::cerr << my_agent.status().ToString() << "\n", 2;

  auto transaction = coordinator->Begin({.label = "bank_transfer"});
  if (!transaction.ok()) return std::cerr << transaction.status().ToString() << "\n", 1;
  // Printed before Commit, so that `assentctl show` can find the outcome if this program crashes.
  std::cout << "gtrid=" << transaction->gtrid() << "\n" << std::flush;

  if (!Move(*transaction, *pg_agent, *my_agent, from, to, amount)) {
    return Report(transaction->Rollback());
  }
  client::CommitResult result = transaction->Commit();
  if (result.unknown()) {  // No coordinator responded: wait longer before giving up.
    result = coordinator->Resolve(transaction->gtrid(), std::chrono::seconds(60));
  }
  return Report(result);
}

}  // namespace

int main(int argc, char** argv) {
  int64_t numbers[3] = {};
  bool good = argc == 7;
  for (int i = 0; good && i < 3; ++i) {
    std::string_view text = argv[4 + i];
    good = std::from_chars(text.begin(), text.end(), numbers[i]).ec == std::errc();
  }
  if (good && numbers[2] > 0) return Transfer(argv, numbers[0], numbers[1], numbers[2]);
  std::cerr << "usage: bank_transfer COORDINATOR PG_AGENT MARIADB_AGENT FROM TO AMOUNT\n";
  return 2;
}
