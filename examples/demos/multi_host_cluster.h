// A house whose parts stand on hosts of their own, network namespaces, so that each can be cut off:
// three databases, each with its agent, and three coordinators. All of them speak TLS, and
// transactions may choose three-phase commit.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/support/assent_processes.h"
#include "tests/support/bank.h"
#include "tests/support/mariadb_server.h"
#include "tests/support/node_network.h"
#include "tests/support/postgres_server.h"
#include "tests/support/temp_dir.h"

namespace assent::test_support {

// Everything is stopped and removed at destruction. Not thread-safe, as Deployment.
class ScatteredHouse {
 public:
  static constexpr int kSites = 3;  // As many coordinators.

  // A database and its agent.
  struct Site {
    BankDatabase database;
    AgentOptions::Resource resource;
    std::unique_ptr<AgentProcess> agent;
  };

  // Starts all but the coordinators. UNAVAILABLE: this machine allows no such networks.
  static Result<std::unique_ptr<ScatteredHouse>> Start();

  // `environments`: of each coordinator, for this run.
  Status StartCoordinators(const std::array<Environment, kSites>& environments = {});
  // Waits until new branches can be opened in every database.
  Status WaitServing() const;

  std::vector<std::unique_ptr<AssentdProcess>>& coordinators() { return coordinators_; }
  const std::vector<Site>& sites() const { return sites_; }
  // Pulls the cable of sites()[site], and puts it back.
  Status Unplug(int site) { return network_->Unplug(site + 1); }
  Status Plug(int site) { return network_->Plug(site + 1); }

  BankHouse ForBank() const;

  // Where the configs and logs of our own programs lie.
  const std::string& dir() const { return dir_.path(); }
  void Keep() { dir_.Keep(); }

 private:
  ScatteredHouse() = default;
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
