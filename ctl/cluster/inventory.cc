#include "ctl/cluster/inventory.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "adapters/common/database_url.h"
#include "adapters/common/kinds.h"
#include "base/concat.h"
#include "base/config/options.h"
#include "base/ids.h"
#include "base/net/address.h"
#include "base/read_file.h"
#include "ctl/certs/plan.h"

namespace assent::ctl::cluster {
namespace {

constexpr size_t kNodesMax = 7;
constexpr size_t kCertificatesMax = 2'000;

void DescribeInventory(OptionSet& set, Inventory& inventory) {
  set.Add("cluster", &inventory.cluster, "Cluster name.");
  set.Add("nodes", &inventory.nodes, "Hosts of the coordinators.");
  set.Add("admins", &inventory.admins, "Names of the admins.");
  set.Add("operators", &inventory.operators, "Names of the operators.");
  set.Add("monitors", &inventory.monitors, "Names of the monitoring systems.");
  set.AddTables<Inventory::Database>(
      "database", &inventory.databases, "A database.", [](auto& database, OptionSet& keys) {
        keys.Add("name", &database.name, "Resource name.").Required("orders");
        keys.Add("agents", &database.agents, "Hosts of its agents.").Required("db1.example");
        keys.Add("url", &database.url, "Its URL.").Required(adapters::kExampleUrl).Secret();
        keys.Add("password_file", &database.password_file, "File with the password.");
        keys.Add("witness", &database.witness, "Record the outcomes of branches.");
      });
  set.AddTables<Inventory::Service>(
      "service", &inventory.services, "An application.", [](auto& service, OptionSet& keys) {
        keys.Add("name", &service.name, "Service name.").Required("shop");
        keys.Add("write", &service.write, "Databases that it may write.");
        keys.Add("read", &service.read, "Databases that it may read.");
        keys.Add("locks", &service.locks, "Prefixes of its named locks.");
      });
}

// Validates an inventory, converts its hosts to lowercase, and reads its passwords.
class InventoryCheck {
 public:
  explicit InventoryCheck(std::string path) : path_(std::move(path)) {}

  std::vector<std::string> Run(Inventory& inventory) && {
    if (!IsClusterName(inventory.cluster))
      Reject("cluster", inventory.cluster, "must be a letter, then up to 15 of a-z, 0-9 and '-'");
    CheckHosts("nodes", inventory.nodes);
    if (inventory.nodes.size() % 2 == 0 || inventory.nodes.size() > kNodesMax) {
      Add("nodes has " + std::to_string(inventory.nodes.size()) +
          " hosts; list 3, 5 or 7, or 1 if no failure has to be tolerated");
    }
    if (inventory.databases.empty()) Add("there is no database; add a table [[database]]");
    for (Inventory::Database& database : inventory.databases) CheckDatabase(database);
    for (const std::string& host : hosts_) {
      if (hosts_.size() > 1 && net::IsLoopback(host))
        Reject("host", host, "is unreachable for the other hosts; use its name on the network");
    }
    CheckCallers(inventory);
    return std::move(problems_);
  }

 private:
  void Add(const std::string& problem) { problems_.push_back(path_ + ": " + problem); }
  void Reject(const std::string& key, const std::string& value, const std::string& problem) {
    Add(Concat({key, " \"", value, "\": ", problem}));
  }

  void CheckHosts(const std::string& key, std::vector<std::string>& hosts) {
    std::set<std::string> listed;
    for (std::string& host : hosts) {
      absl::AsciiStrToLower(&host);
      if (!certs::IsHost(host) || host == "0.0.0.0" || host == "::")
        Reject(key, host, "must be a host name or an IP address, without a port");
      if (!listed.insert(host).second) Reject(key, host, "is listed twice; remove one");
    }
    hosts_.merge(listed);
  }

  void CheckDatabase(Inventory::Database& database) {
    const auto reject = [&](const std::string& why) { Reject("database", database.name, why); };
    if (!IsResourceName(database.name))
      reject("its name must be a lowercase letter, then up to 31 of a-z, 0-9 and '_'");
    if (!databases_.insert(database.name).second) reject("is listed twice; rename one");
    CheckHosts("agents", database.agents);
    Result<adapters::DatabaseUrl> url = adapters::ParseDatabaseUrl(database.url);
    if (!url.ok()) return reject("url: " + url.status().message());
    // The default user would be that of this process, not that of the agent.
    if (url->user.empty()) return reject("url names no user; write it before the host, as USER@");
    if (Status complete = adapters::CompleteDatabaseUrl(&*url); !complete.ok())
      return reject("url: " + complete.message());
    if (database.witness && adapters::FindKind(url->kind)->remembers_ended)
      reject(url->kind + " needs no witness; remove that key");
    if (database.password_file.empty()) return;
    if (!url->password.empty()) return reject("url and password_file have a password; keep one");
    Result<std::string> password = ReadPrivateFile(
        "password_file", std::filesystem::path(path_).parent_path() / database.password_file);
    if (!password.ok()) return reject(password.status().message());
    database.password = *std::move(password);
  }

  void CheckCallers(const Inventory& inventory) {
    for (size_t i = 0; i < inventory.nodes.size(); ++i) names_.insert(NodeName(i));
    for (size_t i = inventory.AgentHosts().size(); i-- > 0;) names_.insert(AgentName(i));
    if (inventory.admins.empty()) Add("admins is empty; list at least one name");
    for (const auto* names : {&inventory.admins, &inventory.operators, &inventory.monitors}) {
      for (const std::string& name : *names) CheckCaller(name);
    }
    for (const Inventory::Service& service : inventory.services) {
      CheckCaller(service.name);
      for (const auto* grants : {&service.write, &service.read}) {
        for (const std::string& name : *grants) {
          if (databases_.contains(name)) continue;
          Reject("service", service.name,
                 "\"" + name + "\" is not a database; use the name of a [[database]]");
        }
      }
    }
    if (names_.size() > kCertificatesMax) {
      Add("it needs " + std::to_string(names_.size()) + " certificates; list at most " +
          std::to_string(kCertificatesMax) + " servers and callers");
    }
  }

  void CheckCaller(const std::string& name) {
    if (Status valid = certs::CheckName(name); !valid.ok()) Add(valid.message());
    if (!names_.insert(name).second)
      Reject("name", name, "belongs to a server or to another caller; choose another");
  }

  const std::string path_;
  std::set<std::string> hosts_;
  std::set<std::string> databases_;
  std::set<std::string> names_;
  std::vector<std::string> problems_;
};

}  // namespace

std::vector<std::string> Inventory::AgentHosts() const {
  std::set<std::string> seen;
  std::vector<std::string> hosts;
  for (const Database& database : databases) {
    std::ranges::copy_if(database.agents, std::back_inserter(hosts),
                         [&](const std::string& host) { return seen.insert(host).second; });
  }
  return hosts;
}

std::vector<std::string> ReadInventory(const std::string& path, Inventory* inventory) {
  OptionSet set("assentctl", "");
  DescribeInventory(set, *inventory);
  std::vector<std::string> problems = set.Parse({"--config=" + path}, {}).problems;
  return problems.empty() ? InventoryCheck(path).Run(*inventory) : problems;
}

}  // namespace assent::ctl::cluster
