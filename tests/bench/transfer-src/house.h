// The benchmark's deployment: databases, coordinators and agents, and the workers' access to them.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/status.h"
#include "client/assent.h"
#include "tests/bench/workers/bare_log.h"
#include "tests/support/cluster/deployment.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {

class Runner;

struct HouseOptions {
  int coordinators = 1;
  int branches = 2;  // Per transfer: one in MariaDB, the others in PostgreSQL databases.
  client::Acknowledgement ack = client::Acknowledgement::kApplied;
  int in_doubt_max = 0;     // The most transactions prepared at once; 0: enough for the workers.
  int finish_sessions = 0;  // Of each agent; 0: its default.
  std::chrono::milliseconds finish_grace{0};  // Of the coordinators; 0: their default.
  std::string bin_dir;                        // Of assentd and assent-agent; empty: this build's.
  bool mysql = false;                         // In place of MariaDB.
};

// A database that every transfer changes, in a branch of its own.
struct Ledger {
  adapters::ConnectOptions connect;  // `resource` is its name at the agent.
  client::Agent agent;
};

// The state shared by all workers. Outlives them.
struct House {
  std::unique_ptr<test_support::Deployment> deployment;
  // For the PostgreSQL databases that Deployment lacks. Each has its own agent.
  std::unique_ptr<test_support::TempDir> dir;
  std::vector<std::unique_ptr<test_support::AgentProcess>> more_agents;

  std::unique_ptr<BareLog> bare_log;
  client::Client client;
  client::Client service_client;    // Of called services.
  std::vector<Ledger> in_postgres;  // On one server.
  Ledger in_mariadb;
  std::string second_kind;  // Of in_mariadb.
  client::Acknowledgement ack = client::Acknowledgement::kApplied;
  std::map<std::string, const Runner*> runners;  // By mode.
};

Result<House> StartHouse(const HouseOptions& options);

// Connections that both servers have accepted, including kCountingConnections for this call.
Result<int64_t> CountConnections(const House& house);
inline constexpr int64_t kCountingConnections = 2;

// Runs `sql` in every database.
Status InAll(const House& house, const std::string& sql);
// Creates the tables that a transfer uses.
Status CreateTables(const House& house);

}  // namespace assent::bench
