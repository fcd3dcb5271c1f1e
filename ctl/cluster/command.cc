#include "ctl/cluster/command.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "base/access/policy_file.h"
#include "base/concat.h"
#include "base/files/new_file.h"
#include "base/random.h"
#include "base/read_file.h"
#include "base/visible.h"
#include "ctl/certs/store.h"
#include "ctl/cluster/layout.h"
#include "ctl/cluster/update_plan.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl::cluster {
namespace {

using std::filesystem::path;

Status CreateFile(const path& file, const std::string& text, WriteMode how = WriteMode::kNew) {
  std::error_code error;
  std::filesystem::create_directories(file.parent_path(), error);
  if (error) return FailedPrecondition("cannot create " + file.string() + ": " + error.message());
  return WriteWhole(file, text, file.filename() == "install" ? 0700 : 0600, how);
}

Status WriteCertificates(const Layout& layout, const path& root, certs::WallTime now) {
  const Result<certs::Files> authority = certs::InitAuthority(root / "certs", now);
  if (!authority.ok()) return authority.status();
  for (const Layout::Certificate& one : layout.certificates) {
    const auto issued = certs::Issue(root / "certs", one.request, /*renew=*/false, now);
    if (!issued.ok()) return issued.status();
    for (const std::string& file : {authority->certificate, issued->certificate, issued->key}) {
      const Result<std::string> pem = ReadFile("certificate", file);
      if (!pem.ok()) return pem.status();
      Status copied = CreateFile(root / one.folder / path(file).filename(), *pem);
      if (!copied.ok()) return copied;
    }
  }
  return Ok();
}

// The scripts come last, so that the output of an interrupted run can't be installed incomplete.
Status WriteLayout(const Layout& layout, const path& root, certs::WallTime now) {
  Status status = WriteCertificates(layout, root, now);
  if (status.ok()) status = CreateFile(root / "policy.toml", layout.policy);
  for (const auto& [file, text] : layout.files) {
    if (status.ok()) status = CreateFile(root / file, text);
  }
  for (const std::string& host : layout.hosts) {
    if (status.ok())
      status = CreateFile(root / HostFolder(host) / "install", std::string(kInstallSh));
  }
  return status;
}

Status CreateDirectory(const Layout& layout, const std::string& root, certs::WallTime now) {
  if (mkdir(root.c_str(), 0700) != 0) {
    if (errno == EEXIST)
      return AlreadyExists(root +
                           " exists, and is left unchanged; choose a new directory, or change that "
                           "cluster with `cluster update`");
    return FailedPrecondition("cannot create " + root + ": " + std::strerror(errno) +
                              "; its parent must exist and be writable");
  }
  Status status = WriteLayout(layout, root, now);
  std::error_code ignored;
  if (!status.ok()) std::filesystem::remove_all(root, ignored);
  return status;
}

std::string ShellWord(const std::string& text) {
  const bool plain = std::ranges::all_of(text, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '.' || c == '_' || c == '-';
  });
  return plain ? text : "'" + absl::StrReplaceAll(Visible(text), {{"'", "'\\''"}}) + "'";
}

std::string NextSteps(const Layout& layout, const path& root, const std::string& admin) {
  std::string text = "Created " + ShellWord(root) +
                     ". It contains private keys: keep it secret, and back up its folder certs.\n"
                     "Install the packages on the hosts, and then run:\n\n";
  for (const std::string& host : layout.hosts)
    text += Concat({ShellWord(root / HostFolder(host) / "install"), " root@", host, "\n"});
  return Concat({text, "source ", ShellWord(root / CallerFolder(admin) / "env"),
                 "\nassentctl policy apply ", ShellWord(root / "policy.toml"),
                 " --wait-ms 60000\nassentctl doctor\n"});
}

int RunInit(const Inventory& inventory, const Arguments& arguments, certs::WallTime now,
            const Io& io) {
  std::vector<std::string> agents(inventory.AgentHosts().size());
  for (size_t i = 0; i < agents.size(); ++i) agents[i] = AgentName(i);
  const Layout layout = LayOut(inventory, RandomUuid(), agents);
  Status status = access::ParsePolicy(layout.policy, "the policy for " + arguments.file).status();
  if (status.ok()) status = CreateDirectory(layout, arguments.directory, now);
  if (!status.ok()) return io.Fail(status);
  io.out << (io.json
                 ? Dump({{"directory", arguments.directory}, {"hosts", StringArray(layout.hosts)}})
                 : NextSteps(layout, arguments.directory, inventory.admins.front()));
  return kExitOk;
}

Status Apply(const Change& change, const path& root, certs::WallTime now) {
  if (change.certificate)
    return certs::Issue(root / "certs", *change.certificate, /*renew=*/true, now).status();
  for (const Change::Write& write : change.writes) {
    const Result<std::string> text =
        write.copy_of.empty() ? write.text : ReadFile("file", root / write.copy_of);
    if (!text.ok()) return text.status();
    if (Status written = CreateFile(root / write.path, *text, WriteMode::kReplace); !written.ok())
      return written;
  }
  return Ok();
}

// The names of the changed folders in `parent`, which is "hosts" or "callers".
std::set<std::string> ChangedIn(const std::vector<Change>& changes, const std::string& parent) {
  std::set<std::string> names;
  for (const Change& change : changes) {
    const path changed = change.path;
    if (!change.writes.empty() && *changed.begin() == parent) names.insert(*++changed.begin());
  }
  return names;
}

std::string UpdateText(const std::vector<Change>& changes, const Arguments& arguments) {
  std::vector<Cells> rows;
  for (const Change& change : changes) {
    if (change.details.empty()) rows.push_back({change.action, change.path, ""});
    for (const std::string& one : change.details)
      rows.push_back({change.action, change.path, Visible(one)});
  }
  std::string text = rows.empty() ? "" : Table(rows) + "\n";
  const path root = arguments.directory;
  if (std::ranges::all_of(changes, [](const Change& one) { return one.action == "keep"; }))
    return text + ShellWord(root) + " is up to date.\n";
  if (!arguments.apply) return text + "Nothing was changed. To do so, repeat with --apply.\n";
  text += "Updated " + ShellWord(root) + ". To put that into effect:\n\n";
  if (std::ranges::any_of(changes, [](const Change& one) {
        return one.path == "policy.toml" && !one.writes.empty();
      })) {
    text += "assentctl policy apply " + ShellWord(root / "policy.toml") + "\n";
  }
  for (const std::string& host : ChangedIn(changes, "hosts")) {
    text += Concat({ShellWord(root / HostFolder(host) / "install"), " root@", host, "\n"});
    if (std::ranges::any_of(changes, [&](const Change& one) {
          return one.needs_restart && one.path.starts_with(HostFolder(host) + "/");
        })) {
      text += "ssh root@" + host + " systemctl restart assent-agent\n";
    }
  }
  for (const std::string& name : ChangedIn(changes, "callers"))
    text += Concat({"# Give ", name, " the files of ", ShellWord(root / CallerFolder(name)), "\n"});
  return text;
}

int RunUpdate(const Inventory& inventory, const Arguments& arguments, certs::WallTime now,
              const Io& io) {
  const auto changes = PlanUpdate(inventory, arguments.directory, arguments.renew, now);
  if (!changes.ok()) return io.Fail(changes.status());
  Json listed = Json::array();
  for (const Change& change : *changes) {
    const Status applied = arguments.apply ? Apply(change, arguments.directory, now) : Ok();
    if (!applied.ok()) return io.Fail(applied);
    listed.push_back({{"action", change.action},
                      {"path", change.path},
                      {"details", StringArray(change.details)}});
  }
  io.out << (io.json ? Dump({{"applied", arguments.apply},
                             {"changes", listed},
                             {"hosts", StringArray(ChangedIn(*changes, "hosts"))},
                             {"callers", StringArray(ChangedIn(*changes, "callers"))}})
                     : UpdateText(*changes, arguments));
  return kExitOk;
}

}  // namespace

void DescribeCluster(OptionSet& program, Arguments& arguments) {
  OptionSet& cluster = program.AddCommand("cluster", "Set up a cluster, or extend it");
  const auto add = [&](const char* name, const char* help, const char* directory) -> OptionSet& {
    OptionSet& command = cluster.AddCommand(name, help);
    command
        .AddArgument("file", &arguments.file,
                     "The hosts, databases and services (docs/operations/production.md)")
        .Path();
    command.AddArgument("dir", &arguments.directory, directory).Path();
    return command;
  };
  add("init", "Write the configuration, certificates and policy for each host",
      "Output directory, which must not exist");
  OptionSet& update =
      add("update", "Show the changes for an edited file, and the certificates to renew",
          "The directory that `cluster init` has written");
  update.Add("apply", &arguments.apply, "Make the changes in the directory");
  update.Add("renew", &arguments.renew,
             "Renew all certificates, not only those that expire within 30 days");
}

int RunCluster(const std::string& command, const Arguments& arguments, certs::WallTime now,
               const Io& io) {
  Inventory inventory;
  const std::vector<std::string> problems = ReadInventory(arguments.file, &inventory);
  for (const std::string& problem : problems) io.err << "assentctl: " << Visible(problem) << "\n";
  if (!problems.empty()) return kExitUsage;
  return (command == "cluster init" ? RunInit : RunUpdate)(inventory, arguments, now, io);
}

}  // namespace assent::ctl::cluster
