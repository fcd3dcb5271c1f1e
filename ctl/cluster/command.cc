#include "ctl/cluster/command.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/access/policy_file.h"
#include "base/concat.h"
#include "base/files/new_file.h"
#include "base/random.h"
#include "base/read_file.h"
#include "base/visible.h"
#include "ctl/certs/store.h"
#include "ctl/cluster/layout.h"
#include "ctl/output/json_text.h"

namespace assent::ctl::cluster {
namespace {

using std::filesystem::path;

Status CreateFile(const path& file, const std::string& text, mode_t mode = 0600) {
  std::error_code error;
  std::filesystem::create_directories(file.parent_path(), error);
  if (error) return FailedPrecondition("cannot create " + file.string() + ": " + error.message());
  return WriteWhole(file, text, mode, WriteMode::kNew);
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
      status = CreateFile(root / HostFolder(host) / "install", std::string(kInstallSh), 0700);
  }
  return status;
}

Status CreateDirectory(const Layout& layout, const std::string& root, certs::WallTime now) {
  if (mkdir(root.c_str(), 0700) != 0) {
    if (errno == EEXIST)
      return AlreadyExists(root + " exists, and is left unchanged; choose a new directory");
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

}  // namespace

void DescribeCluster(OptionSet& program, Arguments& arguments) {
  OptionSet& init =
      program.AddCommand("cluster", "Set up a new cluster")
          .AddCommand("init", "Write the configuration, certificates and policy for each host");
  init.AddArgument("file", &arguments.file,
                   "The hosts, databases and services (docs/operations/production.md)")
      .Path();
  init.AddArgument("dir", &arguments.directory, "Output directory, which must not exist").Path();
}

int RunInit(const Arguments& arguments, certs::WallTime now, const Io& io) {
  Inventory inventory;
  const std::vector<std::string> problems = ReadInventory(arguments.file, &inventory);
  for (const std::string& problem : problems) io.err << "assentctl: " << Visible(problem) << "\n";
  if (!problems.empty()) return kExitUsage;
  const Layout layout = LayOut(inventory, RandomUuid());
  Status status = access::ParsePolicy(layout.policy, "the policy for " + arguments.file).status();
  if (status.ok()) status = CreateDirectory(layout, arguments.directory, now);
  if (!status.ok()) return io.Fail(status);
  io.out << (io.json
                 ? Dump({{"directory", arguments.directory}, {"hosts", StringArray(layout.hosts)}})
                 : NextSteps(layout, arguments.directory, inventory.admins.front()));
  return kExitOk;
}

}  // namespace assent::ctl::cluster
