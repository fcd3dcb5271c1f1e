// The input file of `assentctl cluster init` (docs/operations/production.md).
#pragma once

#include <string>
#include <vector>

namespace assent::ctl::cluster {

struct Inventory {
  struct Database {
    std::string name;
    std::vector<std::string> agents;  // Hosts.
    std::string url;
    std::string password_file;
    std::string password;  // The content of password_file.
    bool witness = false;
  };
  struct Service {
    std::string name;
    std::vector<std::string> write;
    std::vector<std::string> read;
    std::vector<std::string> locks;
  };

  std::string cluster;
  std::vector<std::string> nodes;  // Hosts.
  std::vector<std::string> admins = {"admin"};
  std::vector<std::string> operators;
  std::vector<std::string> monitors;
  std::vector<Database> databases;
  std::vector<Service> services;

  // Each host once, in the order of the file. A host runs one agent for all its databases.
  std::vector<std::string> AgentHosts() const;
};

// The names of the servers, by their index in `nodes` and AgentHosts().
inline std::string NodeName(size_t index) { return "node" + std::to_string(index + 1); }
inline std::string AgentName(size_t index) { return "agent" + std::to_string(index + 1); }

// Also reads the password files. Returns every problem; `*inventory` is usable if there is none.
std::vector<std::string> ReadInventory(const std::string& path, Inventory* inventory);

}  // namespace assent::ctl::cluster
