#include "ctl/cluster/layout.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "base/concat.h"
#include "ctl/output/json_text.h"

namespace assent::ctl::cluster {
namespace {

constexpr int kNodePort = 7400;
constexpr int kPeerPort = 7401;
constexpr int kNodeMetricsPort = 7402;
constexpr int kAgentPort = 7410;
constexpr int kAgentMetricsPort = 7412;

bool IsIpv6(const std::string& host) { return host.find(':') != std::string::npos; }

std::string DialAddress(const std::string& host, int port) {
  return (IsIpv6(host) ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

// On the host itself, its name often resolves to a loopback address.
std::string ListenAddress(const std::string& host, int port) {
  return DialAddress(IsIpv6(host) ? "::" : "0.0.0.0", port);
}

// JSON's strings, numbers and arrays are also those of TOML.
std::string TomlKeys(const Json& keys) {
  std::string text;
  for (const auto& [key, value] : keys.items()) text += Concat({key, " = ", Dump(value)});
  return text;
}

std::string TlsKeys(const std::string& program, const std::string& name) {
  const std::string folder = "/etc/assent/" + program + "/";
  return TomlKeys({{"tls_ca_file", folder + "ca.pem"},
                   {"tls_cert_file", folder + name + ".pem"},
                   {"tls_key_file", folder + name + ".key"}});
}

class LayoutBuilder {
 public:
  explicit LayoutBuilder(const Inventory& inventory) : inventory_(inventory) {
    for (const std::string& host : inventory.nodes) {
      endpoints_.push_back(DialAddress(host, kNodePort));
      members_.push_back(Concat({std::to_string(endpoints_.size()), "=",
                                 DialAddress(host, kPeerPort), ",", endpoints_.back()}));
    }
  }

  Layout Build(const std::string& cluster_uuid, const std::vector<std::string>& agents) && {
    layout_.policy = TomlKeys({{"mode", "enforce"}});
    for (size_t i = 0; i < inventory_.nodes.size(); ++i) AddNode(i, cluster_uuid);
    const std::vector<std::string> hosts = inventory_.AgentHosts();
    for (size_t i = 0; i < hosts.size(); ++i) AddAgent(agents.at(i), hosts[i]);
    for (const Inventory::Service& service : inventory_.services) {
      AddCaller(certs::Role::kService, service.name);
      Grant("write", service.write);
      Grant("read", service.read);
      Grant("locks", service.locks);
    }
    for (const std::string& name : inventory_.monitors) AddCaller(certs::Role::kMonitor, name);
    for (const std::string& name : inventory_.operators) AddCaller(certs::Role::kOperator, name);
    for (const std::string& name : inventory_.admins) AddCaller(certs::Role::kAdmin, name);
    return std::move(layout_);
  }

 private:
  // Also begins its section of the policy.
  void AddCertificate(certs::Request request, std::string folder) {
    layout_.policy += "\n" + SectionHeader(certs::RoleName(request.role), request.name) + "\n";
    layout_.certificates.push_back({std::move(request), std::move(folder)});
  }

  void Grant(const std::string& key, const std::vector<std::string>& names) {
    if (!names.empty()) layout_.policy += TomlKeys({{key, StringArray(names)}});
  }

  void AddNode(size_t index, const std::string& cluster_uuid) {
    const std::string& host = inventory_.nodes[index];
    const std::string folder = HostFolder(host);
    layout_.hosts.push_back(host);
    AddCertificate({.role = certs::Role::kNode, .name = NodeName(index), .hosts = {host}},
                   folder + "/assentd");
    layout_.files[folder + "/bootstrap"] =
        "This file permits one bootstrap of the coordinator. `install` deletes it.\n";
    layout_.files[folder + "/assentd.toml"] =
        TomlKeys({{"cluster", inventory_.cluster},
                  {"cluster_uuid", cluster_uuid},
                  {"node_id", index + 1},
                  {"members", StringArray(members_)},
                  {"data_dir", "/var/lib/assent/assentd"},
                  {"listen", ListenAddress(host, kNodePort)},
                  {"address", endpoints_[index]},
                  {"peer_listen", ListenAddress(host, kPeerPort)},
                  {"peer_address", DialAddress(host, kPeerPort)},
                  {"http_listen", ListenAddress(host, kNodeMetricsPort)}}) +
        TlsKeys("assentd", NodeName(index));
  }

  void AddAgent(const std::string& name, const std::string& host) {
    const std::string folder = HostFolder(host);
    if (std::ranges::count(inventory_.nodes, host) == 0) layout_.hosts.push_back(host);
    AddCertificate({.role = certs::Role::kAgent, .name = name, .hosts = {host}},
                   folder + "/assent-agent");
    std::string config = TomlKeys({{"agent_id", name},
                                   {"data_dir", "/var/lib/assent-agent"},
                                   {"coordinators", StringArray(endpoints_)},
                                   {"listen", ListenAddress(host, kAgentPort)},
                                   {"advertise", DialAddress(host, kAgentPort)},
                                   {"http_listen", ListenAddress(host, kAgentMetricsPort)}}) +
                         TlsKeys("assent-agent", name);
    std::vector<std::string> resources;
    for (const Inventory::Database& database : inventory_.databases) {
      if (std::ranges::count(database.agents, host) == 0) continue;
      resources.push_back(database.name);
      Json keys = {{"name", database.name}, {"url", database.url}};
      if (database.witness) keys["witness"] = true;
      if (!database.password_file.empty()) {
        const std::string file = "/assent-agent/" + database.name + ".password";
        layout_.files[folder + file] = database.password;
        keys["password_file"] = "/etc/assent" + file;
      }
      config += "\n[[resource]]\n" + TomlKeys(keys);
    }
    Grant("resources", resources);
    layout_.files[folder + "/assent-agent.toml"] = std::move(config);
  }

  // Valid names and hosts contain no quotes and no dollar signs.
  void AddCaller(certs::Role role, const std::string& name) {
    AddCertificate({.role = role, .name = name, .hosts = {}}, CallerFolder(name));
    std::string& text = layout_.files[CallerFolder(name) + "/env"];
    text =
        "# Source this file in bash or zsh. Its folder can be moved.\n"
        "assent_folder=$(dirname -- \"$(realpath -- \"${BASH_SOURCE:-$0}\")\")\n";
    const auto add = [&text](std::string_view variable, const std::string& value) {
      text += Concat({"export ASSENT_", variable, "=\"", value, "\"\n"});
    };
    add("ENDPOINT", absl::StrJoin(endpoints_, ","));
    add("COORDINATORS", absl::StrJoin(endpoints_, ","));
    add("TLS_CA_FILE", "$assent_folder/ca.pem");
    add("TLS_CERT_FILE", "$assent_folder/" + name + ".pem");
    add("TLS_KEY_FILE", "$assent_folder/" + name + ".key");
    text += "unset ASSENT_AGENTS ASSENT_TLS_SERVER_NAME assent_folder\n";
  }

  const Inventory& inventory_;
  std::vector<std::string> endpoints_;
  std::vector<std::string> members_;
  Layout layout_;
};

}  // namespace

std::string SectionHeader(std::string_view role, const std::string& name) {
  const char* quote = name.find('.') == std::string::npos ? "" : "\"";
  return Concat({"[", role, ".", quote, name, quote, "]"});
}

Layout LayOut(const Inventory& inventory, const std::string& cluster_uuid,
              const std::vector<std::string>& agents) {
  return LayoutBuilder(inventory).Build(cluster_uuid, agents);
}

}  // namespace assent::ctl::cluster
