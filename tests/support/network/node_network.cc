#include "tests/support/network/node_network.h"

#include <unistd.h>

#include "tests/support/process/process.h"
#include "tests/support/wait.h"

namespace assent::test_support {
namespace {

Status RunAll(const std::vector<Argv>& commands) {
  for (const Argv& argv : commands) {
    auto ran = Run(argv, {}, {}, "/dev/null", kHangTimeout);
    std::string command;
    for (const std::string& word : argv) command += word + " ";
    if (!ran.ok()) return Unavailable(command + ": " + ran.status().message());
    if (!ran->status.ok()) return Unavailable(command + ": " + ran->output);
  }
  return Ok();
}

}  // namespace

// Two harnesses at once have different pids, and so different names and subnets.
NodeNetwork::NodeNetwork(int nodes)
    : nodes_(nodes),
      prefix_("as" + std::to_string(getpid())),
      subnet_("10." + std::to_string(200 + getpid() / 250 % 50) + "." +
              std::to_string(getpid() % 250)) {}

Result<std::unique_ptr<NodeNetwork>> NodeNetwork::Make(int nodes) {
  std::unique_ptr<NodeNetwork> made(new NodeNetwork(nodes));
  Status s = made->Build();
  if (!s.ok() && getuid() != 0) {
    return Unavailable("network namespaces need root, or a user namespace: " + s.message());
  }
  if (!s.ok()) return s;
  return made;
}

// Not `ip netns exec`: that mounts a /sys of its own, which containers forbid.
Argv NodeNetwork::In(int node, const Argv& command) const {
  Argv argv = {"nsenter", "--net=/run/netns/" + Space(node)};
  argv.insert(argv.end(), command.begin(), command.end());
  return argv;
}

Status NodeNetwork::Build() {
  const std::string bridge = prefix_ + "br";
  // In a new user namespace there is no loopback yet, either.
  Status s = RunAll({{"ip", "link", "set", "lo", "up"},
                     {"ip", "link", "add", bridge, "type", "bridge"},
                     {"ip", "addr", "add", subnet_ + ".1/24", "dev", bridge},
                     {"ip", "link", "set", bridge, "up"}});
  for (int node = 1; node <= nodes_ && s.ok(); ++node) {
    const std::string space = Space(node);
    const std::string cable = Cable(node);
    s = RunAll(
        {{"ip", "netns", "add", space},
         {"ip", "link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", space},
         {"ip", "link", "set", cable, "master", bridge},
         {"ip", "link", "set", cable, "up"},
         In(node, {"ip", "addr", "add", Host(node) + "/24", "dev", "eth0"}),
         In(node, {"ip", "link", "set", "lo", "up"}),
         In(node, {"ip", "link", "set", "eth0", "up"}),
         In(node, {"nft", "add", "table", "inet", "cut"}),
         In(node, {"nft", "add", "chain", "inet", "cut", "out",
                   "{ type filter hook output priority 0; }"})});
  }
  return s;
}

NodeNetwork::~NodeNetwork() {
  for (int node = 1; node <= nodes_; ++node) {
    (void)RunAll({{"ip", "netns", "del", Space(node)}});
    (void)RunAll({{"ip", "link", "del", Cable(node)}});
  }
  (void)RunAll({{"ip", "link", "del", prefix_ + "br"}});
}

std::map<int, NodePlace> NodeNetwork::Places() const {
  std::map<int, NodePlace> places;
  for (int node = 1; node <= nodes_; ++node) {
    places[node] = {.host = Host(node), .launcher = In(node, {})};
  }
  return places;
}

std::vector<std::string> NodeNetwork::Hosts() const {
  std::vector<std::string> hosts;
  for (int node = 1; node <= nodes_; ++node) hosts.push_back(Host(node));
  return hosts;
}

Status NodeNetwork::Unplug(int node) {
  return RunAll({{"ip", "link", "set", Cable(node), "down"}});
}

Status NodeNetwork::Plug(int node) { return RunAll({{"ip", "link", "set", Cable(node), "up"}}); }

Status NodeNetwork::CutOneWay(int from, int to) {
  return RunAll(
      {In(from, {"nft", "add", "rule", "inet", "cut", "out", "ip", "daddr", Host(to), "drop"})});
}

Status NodeNetwork::Cut(int one, int other) {
  if (Status s = CutOneWay(one, other); !s.ok()) return s;
  return CutOneWay(other, one);
}

Status NodeNetwork::CutFromOutside(int node) {
  return RunAll({In(
      node, {"nft", "add", "rule", "inet", "cut", "out", "ip", "daddr", subnet_ + ".1", "drop"})});
}

Status NodeNetwork::CutNewFromOutside(int node) {
  return RunAll({In(node, {"nft", "add", "rule", "inet", "cut", "out", "ip", "daddr",
                           subnet_ + ".1", "tcp flags & syn == syn", "drop"})});
}

Status NodeNetwork::Heal() {
  for (int node = 1; node <= nodes_; ++node) {
    Status s = RunAll({In(node, {"nft", "flush", "chain", "inet", "cut", "out"})});
    if (!s.ok()) return s;
  }
  return Ok();
}

}  // namespace assent::test_support
