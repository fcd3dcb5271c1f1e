// A test cluster of six hosts (network namespaces) that can be disconnected individually: three
// databases with their agents, and three coordinators. TLS and three-phase commit are enabled.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/support/bank/bank.h"
#include "tests/support/cluster/assent_processes.h"
#include "tests/support/databases/mariadb_server.h"
#include "tests/support/databases/postgres_server.h"
#include "tests/support/network/node_network.h"
#include "tests/support/process/temp_dir.h"

namespace assent::test_support {

// The destructor stops and removes everything. Not thread-safe.
class MultiHostCluster {
 public:
  static constexpr int kSites = 3;  // Also the number of coordinators.

  // A database and its agent.
  struct Site {
    BankDatabase database;
    AgentOptions::Resource resource;
    std::unique_ptr<AgentProcess> agent;
  };

  // Starts all but the coordinators. UNAVAILABLE: this machine does not allow network namespaces.
  static Result<std::unique_ptr<MultiHostCluster>> Start();

  // `environments`: each coordinator's environment variables for this run.
  Status StartCoordinators(const std::array<Environment, kSites>& environments = {});
  // Waits until new branches can be opened in every database.
  Status WaitServing() const;

  std::vector<std::unique_ptr<AssentdProcess>>& coordinators() { return coordinators_; }
  const std::vector<Site>& sites() const { return sites_; }
  // Disconnects and reconnects sites()[site].
  Status Unplug(int site) { return network_->Unplug(site + 1); }
  Status Plug(int site) { return network_->Plug(site + 1); }

  BankHouse ForBank() const;

  // The directory of the coordinators' and agents' configuration files and logs.
  const std::string& dir() const { return dir_.path(); }
  void Keep() { dir_.Keep(); }

 private:
  MultiHostCluster() = default;
  Status MakeDatabases();
  Status MakeCoordinators();
  Status StartAgents();

  // Destroyed in reverse order: agents, coordinators, databases, network.
  TempDir dir_;
  TempDir certificates_;
  std::unique_ptr<NodeNetwork> network_;
  std::unique_ptr<PostgresServer> postgres_;
  std::unique_ptr<MariadbServer> mariadb_;
  std::unique_ptr<PostgresServer> second_postgres_;
  std::vector<std::unique_ptr<AssentdProcess>> coordinators_;
  std::vector<Site> sites_;
};

}  // namespace assent::test_support
