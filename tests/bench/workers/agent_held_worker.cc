// A transfer through libassent: the agents hold the sessions. Begin registers both branches. In
// mode agent-held each is prepared with its last statement; in three-phase, at Commit.
#include <memory>
#include <utility>
#include <vector>

#include "tests/bench/workers/worker.h"

namespace assent::bench {
namespace {

class AgentHeldWorker final : public Worker {
 public:
  AgentHeldWorker(const House& house, int64_t account, client::Protocol protocol,
                  bool early = false)
      : house_(house),
        client_(house.client),
        account_(account),
        protocol_(protocol),
        early_(early) {
    for (const Ledger& ledger : house.in_postgres) branches_.push_back({ledger.connect.resource});
    branches_.push_back({house.in_mariadb.connect.resource});
  }

  Status Transfer(int64_t id) override {
    calls_.Begin();
    auto transaction = client_.Begin({.branches = branches_, .protocol = protocol_});
    if (!transaction.ok()) return transaction.status();
    calls_.End(Call::kBegin);

    const int64_t change = PostgresChange(id);
    client::OpenOptions in_postgres;
    in_postgres.statements = {{kPostgresSql.update, {change, account_}},
                              {kPostgresSql.insert, {id, account_, change}}};
    in_postgres.prepare = early_;
    client::OpenOptions in_mariadb;
    const int64_t mariadb_change = MariadbChange(house_, id);
    in_mariadb.statements = {{kMariadbSql.update, {mariadb_change, account_}},
                             {kMariadbSql.insert, {id, account_, mariadb_change}}};
    in_mariadb.prepare = in_postgres.prepare;
    std::vector<client::Opening> openings;
    for (const Ledger& ledger : house_.in_postgres) {
      openings.push_back({ledger.agent, ledger.connect.resource, in_postgres});
    }
    const Ledger& mariadb = house_.in_mariadb;
    openings.push_back({mariadb.agent, mariadb.connect.resource, std::move(in_mariadb)});
    auto branches = transaction->OpenAll(std::move(openings));
    if (!branches.ok()) return branches.status();
    calls_.End(Call::kWork);

    Status committed = ToStatus(transaction->Commit({.ack = house_.ack}), house_.ack);
    calls_.End(Call::kCommit);
    return committed;
  }

 private:
  const House& house_;
  client::Client client_;  // A handle; its calls are not const.
  const int64_t account_;
  const client::Protocol protocol_;
  const bool early_;
  std::vector<client::PlannedBranch> branches_;
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeAgentHeld(const House& house, int64_t account) {
  return std::unique_ptr<Worker>(std::make_unique<AgentHeldWorker>(
      house, account, client::Protocol::kTwoPhase, /*early=*/true));
}

Result<std::unique_ptr<Worker>> MakeThreePhase(const House& house, int64_t account) {
  return std::unique_ptr<Worker>(
      std::make_unique<AgentHeldWorker>(house, account, client::Protocol::kThreePhase));
}

}  // namespace assent::bench
