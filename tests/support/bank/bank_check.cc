// The impure half of the checker: it asks the databases and the coordinator.
#include <cstdlib>
#include <functional>
#include <utility>

#include "tests/support/bank/bank.h"
#include "tests/support/wait.h"

namespace assent::test_support {
namespace {

using client::Outcome;

// Transfers asked once more at the end: enough to see a pattern, few enough to take no time.
constexpr size_t kAskedAgainMax = 500;

Result<Books> ReadBooks(const std::function<Result<Rows>(const std::string&)>& query) {
  Books books;
  auto transfers = query("SELECT id, account, amount FROM transfers");
  if (!transfers.ok()) return transfers.status();
  for (const auto& row : *transfers) {
    books.transfers[row.at(0)] = {std::atoll(row.at(1).c_str()), std::atoll(row.at(2).c_str())};
  }
  auto accounts = query("SELECT id, balance FROM accounts");
  if (!accounts.ok()) return accounts.status();
  for (const auto& row : *accounts) {
    books.balances[std::atoll(row.at(0).c_str())] = std::atoll(row.at(1).c_str());
  }
  return books;
}

}  // namespace

Result<int> BankDatabase::Prepared() const {
  auto listed = query(is_postgres ? "SELECT gid FROM pg_prepared_xacts" : "XA RECOVER");
  if (!listed.ok()) return listed.status();
  return static_cast<int>(listed->size());
}

Result<int> Bank::Prepared() const {
  int sum = 0;
  for (const BankDatabase& database : house_.databases) {
    auto prepared = database.Prepared();
    if (!prepared.ok()) return prepared;
    sum += *prepared;
  }
  return sum;
}

BankReport Bank::Check(std::chrono::milliseconds settle) {
  BankReport report;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    report.abort_causes = abort_causes_;
  }
  Result<int> prepared = Unavailable("not asked yet");
  WaitUntil(settle, [&] {
    prepared = Prepared();
    return prepared.ok() && *prepared == 0;
  });
  if (!prepared.ok()) {
    report.problems.push_back("can't ask for prepared branches: " + prepared.status().ToString());
    return report;
  }
  report.in_doubt = static_cast<uint64_t>(*prepared);
  if (*prepared != 0) {
    report.problems.push_back(std::to_string(*prepared) + " branches are left prepared");
  }
  std::map<std::string, Books> databases;
  for (const BankDatabase& database : house_.databases) {
    auto books = ReadBooks(database.query);
    if (!books.ok()) {
      report.problems.push_back("can't read the books of " + database.name + ": " +
                                books.status().ToString());
      return report;
    }
    databases[database.name] = std::move(*books);
  }
  const std::vector<ToldTransfer> told = Told();
  CompareBooks(told, databases, options_.initial_balance, &report);
  AskAgain(told, &report);
  return report;
}

std::vector<ToldTransfer> Bank::Told() const {
  std::vector<ToldTransfer> told;
  for (const auto& worker : workers_) {
    for (const Transfer& transfer : worker->transfers) told.push_back(transfer.told);
  }
  return told;
}

void Bank::AskAgain(const std::vector<ToldTransfer>& told, BankReport* report) {
  const size_t every = told.size() / kAskedAgainMax + 1;
  for (size_t i = 0; i < told.size(); i += every) {
    if (told[i].told == Told::kUnknown) continue;
    const Outcome before =
        told[i].told == Told::kCommitted ? Outcome::kCommitted : Outcome::kAborted;
    client::CommitResult now = client_->Resolve(told[i].gtrid, kHangTimeout);
    if (now.outcome == before) continue;
    if (now.unknown()) {
      report->problems.push_back("nobody answered what became of transfer " + told[i].id + " (" +
                                 told[i].gtrid + "): " + now.why_unknown.ToString());
      return;  // Nor would they of the others.
    }
    report->problems.push_back("transfer " + told[i].id + " (" + told[i].gtrid + ") was told " +
                               std::string(client::OutcomeName(before)) + ", and asked once more " +
                               now.ToString());
  }
}

}  // namespace assent::test_support
