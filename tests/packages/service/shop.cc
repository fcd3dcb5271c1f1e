// A service built outside of the checkout, from libassent as its users get it. It reads lines
// "AMOUNT GIVER TAKER": transfers from PostgreSQL to MariaDB. It answers each with "GTRID OUTCOME".
//   shop COORDINATORS POSTGRESQL_AGENT MARIADB_AGENT
#include <iostream>
#include <sstream>

#include "client/assent.h"
#include "client/options.h"  // This project's own: libassent must not take it for its.

using namespace assent::client;

namespace {

std::vector<std::string> Split(const std::string& text) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, ',');) parts.push_back(part);
  return parts;
}

// Adds `gain` to `account` in the branch's database, and records the change there.
bool Move(WorkResult<Branch> branch, const std::string& one, const std::string& two, int gain,
          int account, const std::string& gtrid) {
  return branch.ok() &&
         branch
             ->Execute("UPDATE purses SET balance = balance + " + one + " WHERE id = " + two, gain,
                       account)
             .ok() &&
         branch
             ->Execute("INSERT INTO moved(id, amount) VALUES (" + one + ", " + two + ")", gtrid,
                       std::abs(gain))
             .ok();
}

std::string Transfer(Client& client, const Agent& pg, const Agent& my, int amount, int giver,
                     int taker) {
  auto transaction = client.Begin({.label = kLabel});
  if (!transaction.ok()) return "- ABORTED";
  const std::string gtrid = transaction->gtrid();
  // After a failure this can only roll back, and says so.
  if (Move(transaction->Open(pg, "bank_pg"), "$1", "$2", -amount, giver, gtrid)) {
    static_cast<void>(Move(transaction->Open(my, "bank_my"), "?", "?", amount, taker, gtrid));
  }
  return gtrid + " " + std::string(OutcomeName(transaction->Commit().outcome));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  auto client = Client::Connect({.endpoints = Split(argv[1])});
  auto pg = Agent::Connect({.endpoint = argv[2]});
  auto my = Agent::Connect({.endpoint = argv[3]});
  if (!client.ok() || !pg.ok() || !my.ok()) return 2;
  for (int amount, giver, taker; std::cin >> amount >> giver >> taker;) {
    std::cout << Transfer(*client, *pg, *my, amount, giver, taker) << std::endl;
  }
}
