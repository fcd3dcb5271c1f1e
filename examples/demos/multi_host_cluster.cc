#include "examples/demos/multi_host_cluster.h"

#include <chrono>
#include <map>
#include <utility>

#include "tests/support/cluster/connect.h"
#include "tests/support/network/certificates.h"
#include "tests/support/process/process.h"

namespace assent::test_support {
namespace {

constexpr const char* kCluster = "bank";

template <typename Server>
MultiHostCluster::Site MakeSite(const std::string& name, const std::string& kind,
                                const Server& server) {
  MultiHostCluster::Site site;
  site.database.name = name;
  site.database.resource = "bank_" + name;
  site.database.is_postgres = kind == "postgresql";
  site.database.query = [&server](const std::string& sql) { return server.Query(sql); };
  site.resource = {kind, server.ConnectOptions(kCluster, site.database.resource), {}};
  return site;
}

}  // namespace

Result<std::unique_ptr<MultiHostCluster>> MultiHostCluster::Start() {
  std::unique_ptr<MultiHostCluster> made(new MultiHostCluster);
  auto network = NodeNetwork::Make(2 * kSites);
  if (!network.ok()) return network.status();
  made->network_ = std::move(*network);
  // Listening on a non-loopback address requires TLS.
  Status s = MakeCertificates(made->certificates_, made->network_->Hosts());
  if (s.ok()) s = made->MakeDatabases();
  if (s.ok()) s = made->MakeCoordinators();
  if (s.ok()) s = made->StartAgents();
  if (!s.ok()) return s;
  return made;
}

Status MultiHostCluster::MakeDatabases() {
  const std::map<int, NodePlace> places = network_->Places();
  for (auto [server, site] : {std::pair(&postgres_, 1), std::pair(&second_postgres_, 3)}) {
    auto made = PostgresServer::Create({.launcher = places.at(site).launcher});
    if (!made.ok()) return made.status();
    *server = std::move(*made);
  }
  auto mariadb = MariadbServer::Create({.launcher = places.at(2).launcher});
  if (!mariadb.ok()) return mariadb.status();
  mariadb_ = std::move(*mariadb);
  sites_.push_back(MakeSite("db1", "postgresql", *postgres_));
  sites_.push_back(MakeSite("db2", "mysql", *mariadb_));
  sites_.push_back(MakeSite("db3", "postgresql", *second_postgres_));
  return Ok();
}

Status MultiHostCluster::MakeCoordinators() {
  AssentdOptions options;
  options.name = "coordinator";
  options.cluster = kCluster;
  const std::map<int, NodePlace> places = network_->Places();
  for (int id = 1; id <= kSites; ++id) options.places[id] = places.at(kSites + id);
  options.settings = TlsSettings(PathsOf(certificates_.path(), "node"));
  options.settings["three_phase"] = "true";
  auto group = AssentdProcess::CreateGroup(dir_, options, kSites);
  if (!group.ok()) return group.status();
  coordinators_ = std::move(*group);
  return Ok();
}

Status MultiHostCluster::StartAgents() {
  const std::map<int, NodePlace> places = network_->Places();
  int id = 0;
  for (Site& site : sites_) {
    AgentOptions options;
    options.name = "agent-" + site.database.name;
    options.place = places.at(++id);
    for (const auto& one : coordinators_) options.coordinators.push_back(one->endpoint());
    options.settings = TlsSettings(PathsOf(certificates_.path(), "agent"));
    // The address to which the other agents connect.
    options.settings["voter_listen"] =
        TomlString(options.place.host + ":" + std::to_string(PickFreePort()));
    options.resources = {site.resource};
    auto agent = AgentProcess::Create(dir_, options);
    if (!agent.ok()) return agent.status();
    site.agent = std::move(*agent);
    site.database.agent.endpoint = site.agent->endpoint();
    site.database.agent.tls = TlsOf(PathsOf(certificates_.path(), "client"));
    if (Status started = site.agent->Start(); !started.ok()) return started;
  }
  return Ok();
}

Status MultiHostCluster::StartCoordinators(const std::array<Environment, kSites>& environments) {
  for (size_t i = 0; i < coordinators_.size(); ++i) {
    if (Status s = coordinators_[i]->Launch(environments.at(i)); !s.ok()) return s;
  }
  for (const auto& one : coordinators_) {
    if (Status s = one->WaitReady(); !s.ok()) return s;
  }
  return Ok();
}

Status MultiHostCluster::WaitServing() const {
  for (const Site& site : sites_) {
    if (WaitUntil([&] { return site.agent->Logged("resource_ready"); })) continue;
    return Unavailable(site.agent->name() +
                       " does not serve its database; its log: " + Tail(site.agent->log_file()));
  }
  return Ok();
}

BankHouse MultiHostCluster::ForBank() const {
  BankHouse bank;
  bank.coordinators.endpoints.clear();
  for (const auto& one : coordinators_) bank.coordinators.endpoints.push_back(one->endpoint());
  bank.coordinators.tls = TlsOf(PathsOf(certificates_.path(), "client"));
  for (const Site& site : sites_) bank.databases.push_back(site.database);
  return bank;
}

}  // namespace assent::test_support
