#include "tests/bench/transfer-src/house.h"

#include <algorithm>
#include <utility>

#include "tests/support/databases/mysql_server.h"

namespace assent::bench {
namespace {

using test_support::AgentProcess;
using test_support::Deployment;

// One more database on the server, and an agent that serves it.
Result<std::unique_ptr<AgentProcess>> StartAgent(const Deployment& deployment,
                                                 const test_support::TempDir& dir,
                                                 const adapters::ConnectOptions& connect,
                                                 const std::string& bin_dir) {
  Status created = deployment.postgres().Execute("CREATE DATABASE " + connect.database);
  if (!created.ok()) return created;
  test_support::AgentOptions options;
  options.name = "agent-" + connect.database;
  options.bin_dir = bin_dir;
  options.coordinators = deployment.endpoints();
  options.resources = {{"postgresql", connect, {}}};
  options.settings["voter_listen"] =
      test_support::TomlString("127.0.0.1:" + std::to_string(test_support::PickFreePort()));
  auto agent = AgentProcess::Create(dir, options);
  if (!agent.ok()) return agent.status();
  if (Status started = (*agent)->Start(); !started.ok()) return started;
  const bool serves = test_support::WaitUntil(std::chrono::seconds(30),
                                              [&] { return (*agent)->Logged("resource_ready"); });
  if (serves) return agent;
  return Unavailable(options.name + " does not serve its database; its log: " +
                     test_support::Tail((*agent)->log_file()));
}

Result<Ledger> Reach(const AgentProcess& process, adapters::ConnectOptions connect) {
  client::AgentOptions options;
  options.endpoint = process.endpoint();
  auto agent = client::Agent::Connect(options);
  if (!agent.ok()) return agent.status();
  return Ledger{std::move(connect), *std::move(agent)};
}

}  // namespace

Result<House> StartHouse(const HouseOptions& options) {
  test_support::DeploymentOptions with;
  with.coordinators = options.coordinators;
  with.bin_dir = options.bin_dir;
  with.three_phase = true;
  with.http_calls = true;
  if (options.mysql) {
    with.in_place_of_mariadb = []() -> Result<std::unique_ptr<test_support::Mysqld>> {
      auto server = test_support::MysqlServer::Create();
      if (!server.ok()) return server.status();
      return std::unique_ptr<test_support::Mysqld>(*std::move(server));
    };
  }
  with.postgres.max_prepared_transactions =
      std::max(with.postgres.max_prepared_transactions, options.in_doubt_max);
  if (options.finish_sessions > 0) {
    with.agent_settings["finish_sessions"] = std::to_string(options.finish_sessions);
  }
  if (options.finish_grace.count() > 0) {
    with.coordinator_settings["finish_grace_ms"] = std::to_string(options.finish_grace.count());
  }
  auto deployment = Deployment::Start(with);
  if (!deployment.ok()) return deployment.status();
  const Deployment& parts = **deployment;

  client::ClientOptions coordinators;
  coordinators.endpoints = parts.endpoints();
  auto client = client::Client::Connect(coordinators);
  if (!client.ok()) return client.status();
  auto service_client = client::Client::Connect(coordinators);
  if (!service_client.ok()) return service_client.status();
  auto in_mariadb =
      Reach(parts.mariadb_agent(),
            parts.mariadb().ConnectOptions(Deployment::kCluster, Deployment::kMariadbResource));
  if (!in_mariadb.ok()) return in_mariadb.status();

  auto dir = std::make_unique<test_support::TempDir>();
  std::vector<std::unique_ptr<AgentProcess>> more_agents;
  std::vector<Ledger> in_postgres;
  for (int number = 1; number < options.branches; ++number) {
    adapters::ConnectOptions connect =
        parts.postgres().ConnectOptions(Deployment::kCluster, Deployment::kPostgresResource);
    const AgentProcess* process = &parts.postgres_agent();
    if (number > 1) {
      connect.database += std::to_string(number);
      connect.resource += std::to_string(number);
      auto agent = StartAgent(parts, *dir, connect, options.bin_dir);
      if (!agent.ok()) return agent.status();
      more_agents.push_back(*std::move(agent));
      process = more_agents.back().get();
    }
    auto ledger = Reach(*process, std::move(connect));
    if (!ledger.ok()) return ledger.status();
    in_postgres.push_back(*std::move(ledger));
  }
  auto bare_log = BareLog::Start(dir->File("bare.log"), options.coordinators);
  if (!bare_log.ok()) return bare_log.status();
  return House{.deployment = *std::move(deployment),
               .dir = std::move(dir),
               .more_agents = std::move(more_agents),
               .bare_log = *std::move(bare_log),
               .client = *std::move(client),
               .service_client = *std::move(service_client),
               .in_postgres = std::move(in_postgres),
               .in_mariadb = *std::move(in_mariadb),
               .second_kind = options.mysql ? "mysql" : "mariadb",
               .ack = options.ack,
               .runners = {}};
}

Result<int64_t> CountConnections(const House& house) {
  auto postgres = house.deployment->postgres().Query("SELECT sum(sessions) FROM pg_stat_database");
  if (!postgres.ok()) return postgres.status();
  auto mariadb = house.deployment->mariadb().Query("SHOW GLOBAL STATUS LIKE 'Connections'");
  if (!mariadb.ok()) return mariadb.status();
  return std::stoll(postgres->at(0).at(0)) + std::stoll(mariadb->at(0).at(1));
}

Status InAll(const House& house, const std::string& sql) {
  for (const Ledger& ledger : house.in_postgres) {
    Status done = house.deployment->postgres().Execute(sql, ledger.connect.database);
    if (!done.ok()) return done;
  }
  return house.deployment->mariadb().Execute(sql);
}

Status CreateTables(const House& house) {
  for (const char* sql : {"CREATE TABLE accounts(id bigint PRIMARY KEY, balance bigint NOT NULL)",
                          "CREATE TABLE transfers(id bigint PRIMARY KEY, account bigint NOT NULL, "
                          "amount bigint NOT NULL)"}) {
    if (Status done = InAll(house, sql); !done.ok()) return done;
  }
  // Statistics would switch this tiny table from index scans to table scans in the middle of a run.
  for (const Ledger& ledger : house.in_postgres) {
    Status done = house.deployment->postgres().Execute(
        "ALTER TABLE accounts SET (autovacuum_enabled = false)", ledger.connect.database);
    if (!done.ok()) return done;
  }
  return Ok();
}

}  // namespace assent::bench
