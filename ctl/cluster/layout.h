// The files and certificates that an inventory needs. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/certs/plan.h"
#include "ctl/cluster/inventory.h"

namespace assent::ctl::cluster {

extern const std::string_view kInstallSh;  // The script ctl/cluster/install.sh.

// Paths are relative to the output directory.
struct Layout {
  struct Certificate {
    certs::Request request;
    std::string folder;  // Receives the certificate, its key and ca.pem.
  };

  std::vector<std::string> hosts;  // The coordinators come first.
  std::vector<Certificate> certificates;
  std::map<std::string, std::string> files;  // Their contents by path.
  std::string policy;
};

inline std::string HostFolder(const std::string& host) { return "hosts/" + host; }
inline std::string CallerFolder(const std::string& name) { return "callers/" + name; }

// The header of a section of the policy, with its brackets.
std::string SectionHeader(std::string_view role, const std::string& name);

// `agents` has a name for each of Inventory::AgentHosts.
Layout LayOut(const Inventory& inventory, const std::string& cluster_uuid,
              const std::vector<std::string>& agents);

}  // namespace assent::ctl::cluster
