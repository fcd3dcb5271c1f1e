#include "ctl/cluster/update_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/access/policy_file.h"
#include "base/concat.h"
#include "base/read_file.h"
#include "ctl/certs/x509.h"
#include "ctl/cluster/layout.h"
#include "ctl/cluster/merge.h"

namespace assent::ctl::cluster {
namespace {

constexpr char kAuthority[] = "certs/ca.pem";
constexpr char kAgentConfig[] = "/assent-agent.toml";

class UpdatePlanner {
 public:
  UpdatePlanner(const Inventory& inventory, std::filesystem::path root, bool renew_all,
                certs::WallTime now)
      : inventory_(inventory), root_(std::move(root)), renew_all_(renew_all), now_(now) {}

  // An agent's name is in its configuration, so that comes before its certificate.
  Result<std::vector<Change>> Plan() && {
    if (Status same = CheckNodes(); !same.ok()) return same;
    const Result<std::vector<std::string>> agents = AgentNames();
    if (!agents.ok()) return agents.status();
    const Layout layout = LayOut(inventory_, /*cluster_uuid=*/"", *agents);
    Status status = PlanPolicy(layout.policy);
    for (const auto& [path, text] : layout.files) {
      if (status.ok()) status = PlanFile(path, text);
    }
    for (const Layout::Certificate& one : layout.certificates) {
      if (status.ok()) status = PlanCertificate(one);
    }
    if (!status.ok()) return status;
    for (const std::string& host : layout.hosts)
      PlanWhole(HostFolder(host) + "/install", std::string(kInstallSh));
    return std::move(changes_);
  }

 private:
  bool Exists(const std::string& path) const {
    std::error_code ignored;
    return std::filesystem::exists(root_ / path, ignored);
  }
  Result<std::string> Read(const std::string& path) const { return ReadFile("file", root_ / path); }
  bool Holds(const std::string& path, const Result<std::string>& text) const {
    const Result<std::string> found = Read(path);
    return found.ok() && text.ok() && *found == *text;
  }
  Result<TomlDocument> ReadToml(const std::string& path) const {
    const Result<std::string> text = Read(path);
    if (!text.ok()) return text.status();
    return TomlDocument::Parse(root_ / path, *text);
  }

  Status CheckNodes() const {
    if (!Exists(kAuthority) || !Exists("policy.toml")) {
      return FailedPrecondition(root_.string() +
                                " lacks certs/ca.pem or policy.toml; give the directory that "
                                "`cluster init` has written");
    }
    for (size_t i = 0; i < inventory_.nodes.size(); ++i) {
      const std::string path = HostFolder(inventory_.nodes[i]) + "/assentd.toml";
      const auto config = ReadToml(path);
      if (!config.ok() && Exists(path)) return config.status();
      const auto has = [&](const char* key, const nlohmann::json& value) {
        return config.ok() && config->values().value(key, nlohmann::json()) == value;
      };
      if (has("cluster", inventory_.cluster) && has("node_id", i + 1)) continue;
      return FailedPrecondition(
          Concat({inventory_.nodes[i], " is not coordinator ", std::to_string(i + 1), " of ",
                  inventory_.cluster, " in ", root_.string(),
                  "; restore `cluster` and `nodes`, and change members with `assentctl member`"}));
    }
    return Ok();
  }

  // A host keeps its agent's name. A new one gets a name that was never used.
  Result<std::vector<std::string>> AgentNames() const {
    std::vector<std::string> names;
    for (const std::string& host : inventory_.AgentHosts()) {
      names.emplace_back();
      if (!Exists(HostFolder(host) + kAgentConfig)) continue;
      const auto config = ReadToml(HostFolder(host) + kAgentConfig);
      if (!config.ok()) return config.status();
      const auto id = config->values().value("agent_id", nlohmann::json());
      if (id.is_string()) names.back() = id;
      if (Status valid = certs::CheckName(names.back()); !valid.ok())
        return FailedPrecondition("agent_id of " + host + ": " + valid.message());
    }
    size_t index = 0;
    for (std::string& name : names) {
      while (name.empty()) {
        const std::string next = AgentName(index++);
        if (!Exists("certs/" + next + ".pem") && std::ranges::count(names, next) == 0) name = next;
      }
    }
    return names;
  }

  void AddMerged(const std::string& path, const TomlDocument& document, Merged merged) {
    if (!merged.changed.empty()) {
      changes_.push_back({.action = "change",
                          .path = path,
                          .details = std::move(merged.changed),
                          .writes = {{path, document.text()}},
                          .needs_restart = merged.needs_restart});
    }
    if (!merged.kept.empty())
      changes_.push_back({.action = "keep", .path = path, .details = std::move(merged.kept)});
  }

  Status PlanPolicy(const std::string& wanted) {
    const std::string name = root_ / "policy.toml";
    Result<TomlDocument> policy = ReadToml("policy.toml");
    if (!policy.ok()) return policy.status();
    if (Status valid = access::ParsePolicy(policy->text(), name).status(); !valid.ok())
      return valid;
    const auto generated = TomlDocument::Parse("the new policy", wanted);
    if (!generated.ok()) return generated.status();
    std::set<std::string> databases;
    for (const Inventory::Database& one : inventory_.databases) databases.insert(one.name);
    Result<Merged> merged = MergePolicy(*generated, databases, &*policy);
    if (!merged.ok()) return merged.status();
    AddMerged("policy.toml", *policy, *std::move(merged));
    return access::ParsePolicy(policy->text(), "the new " + name).status();
  }

  void PlanWhole(const std::string& path, const std::string& text) {
    if (Holds(path, text)) return;
    changes_.push_back(
        {.action = Exists(path) ? "change" : "create", .path = path, .writes = {{path, text}}});
  }

  // A coordinator's files are never written: a second permit to bootstrap could lose decisions.
  Status PlanFile(const std::string& path, const std::string& text) {
    if (path.ends_with("/bootstrap") || path.ends_with("/assentd.toml")) return Ok();
    if (!Exists(path) || path.ends_with(".password")) {
      PlanWhole(path, text);
    } else if (path.ends_with(kAgentConfig)) {
      const auto wanted = TomlDocument::Parse("the new " + path, text);
      Result<TomlDocument> config = ReadToml(path);
      if (!config.ok() || !wanted.ok()) return config.ok() ? wanted.status() : config.status();
      Result<Merged> merged = MergeAgent(*wanted, &*config);
      if (!merged.ok()) return merged.status();
      AddMerged(path, *config, *std::move(merged));
    }
    return Ok();
  }

  Result<certs::Facts> FirstCertificate(const std::string& path) const {
    const Result<std::string> pem = Read(path);
    if (!pem.ok()) return pem.status();
    const std::vector<certs::Facts> all = certs::ReadCertificates(*pem);
    if (all.empty()) {
      return FailedPrecondition((root_ / path).string() +
                                " contains no certificate; restore it from a backup");
    }
    return all.front();
  }

  // Returns whether the certificate will change.
  Result<bool> PlanIssue(certs::Request request, const std::string& path) {
    std::string detail = Concat({certs::RoleName(request.role), " ", request.name});
    const bool exists = Exists(path);
    if (exists) {
      const Result<certs::Facts> old = FirstCertificate(path);
      if (!old.ok()) return old.status();
      const bool both_callers = old->role && !IsServer(*old->role) && !IsServer(request.role);
      if (old->role != request.role && !both_callers) {
        return FailedPrecondition(
            Concat({detail, ": ", path, " belongs to ", old->subject, "; choose another name"}));
      }
      if (!renew_all_ && AgeOf(old->validity, now_) == certs::Age::kValid) return false;
      request = {.role = *old->role, .name = request.name, .hosts = {}};
      // A shorter period would be due again at once.
      request.keep_days =
          old->validity.not_after - old->validity.not_before > 2 * certs::kRenewBefore;
      detail += ", with " + std::to_string(DaysLeft(old->validity, now_)) + " days left";
    }
    changes_.push_back({.action = exists ? "renew" : "issue",
                        .path = path,
                        .details = {detail},
                        .certificate = std::move(request)});
    return true;
  }

  // A folder may trust further CAs. If it trusts only a later one, `certs` is outdated.
  Result<bool> LacksAuthority(const std::string& path) const {
    const Result<certs::Facts> ours = FirstCertificate(kAuthority);
    if (!ours.ok()) return ours.status();
    const Result<std::string> pem = Read(path);
    if (!pem.ok()) return true;
    const std::vector<certs::Facts> trusted = certs::ReadCertificates(*pem);
    if (std::ranges::count(trusted, ours->serial, &certs::Facts::serial) > 0) return false;
    for (const certs::Facts& other : trusted) {
      if (other.validity.not_before < ours->validity.not_before) continue;
      return FailedPrecondition(Concat(
          {(root_ / path).string(), " has a newer CA than ", kAuthority,
           "; if you have replaced the CA, move its directory to ", root_.string(), "/certs"}));
    }
    return true;
  }

  Status PlanCertificate(const Layout::Certificate& wanted) {
    const std::string& name = wanted.request.name;
    const Result<bool> lacks_authority = LacksAuthority(wanted.folder + "/ca.pem");
    if (!lacks_authority.ok()) return lacks_authority.status();
    const Result<bool> issued = PlanIssue(wanted.request, "certs/" + name + ".pem");
    if (!issued.ok()) return issued.status();
    Change copy{.action = "copy", .path = wanted.folder};
    for (const std::string& file : {std::string("ca.pem"), name + ".key", name + ".pem"}) {
      const Change::Write write{.path = wanted.folder + "/" + file, .copy_of = "certs/" + file};
      const bool outdated =
          file == "ca.pem" ? *lacks_authority : *issued || !Holds(write.path, Read(write.copy_of));
      if (outdated) copy.writes.push_back(write);
    }
    if (copy.writes.empty()) return Ok();
    copy.details = {"the certificate of " + name};
    changes_.push_back(std::move(copy));
    return Ok();
  }

  const Inventory& inventory_;
  const std::filesystem::path root_;
  const bool renew_all_;
  const certs::WallTime now_;
  std::vector<Change> changes_;
};

}  // namespace

Result<std::vector<Change>> PlanUpdate(const Inventory& inventory,
                                       const std::filesystem::path& root, bool renew_all,
                                       certs::WallTime now) {
  return UpdatePlanner(inventory, root, renew_all, now).Plan();
}

}  // namespace assent::ctl::cluster
