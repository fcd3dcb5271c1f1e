#include "base/access/guard.h"

#include <unistd.h>

#include <cerrno>
#include <sstream>

#include "base/access/policy_file.h"
#include "base/crc32c.h"
#include "base/files/new_file.h"
#include "base/log/log.h"
#include "base/metrics/page.h"
#include "base/read_file.h"

namespace assent::access {
namespace {

// "<CRC32C of the following lines>\n<incarnation> <version> <secret>\n<text>"
std::string SavedForm(uint64_t incarnation, const PolicyRecord& record) {
  const std::string body = std::to_string(incarnation) + " " + std::to_string(record.version) +
                           " " + record.secret + "\n" + record.text;
  return std::to_string(Crc32c(body)) + "\n" + body;
}

}  // namespace

Status Guard::Open(const std::string& directory) {
  const MutexLock lock(file_mutex_);
  file_ = directory + "/access-policy";
  // The log or the journal reports an unusable directory.
  if (::access(file_.c_str(), F_OK) != 0 &&
      (errno == ENOENT || errno == ENOTDIR || errno == EACCES))
    return Ok();
  const Result<std::string> saved = ReadFile("saved access policy", file_);
  if (!saved.ok()) return saved.status();
  std::istringstream in(*saved);
  uint32_t checksum = 0;
  uint64_t incarnation = 0;
  PolicyRecord record;
  (in >> checksum >> incarnation >> record.version >> record.secret).ignore();
  record.text.assign(std::istreambuf_iterator<char>(in), {});
  if (SavedForm(incarnation, record) == *saved && Activate(incarnation, record).ok()) return Ok();
  return DataLoss(file_ +
                  " is damaged or from a newer version: delete it, and the server gets the policy "
                  "from the cluster again");
}

Status Guard::Install(uint64_t incarnation, const PolicyRecord& record) {
  const auto current = active();
  if (record.version == 0) return Ok();
  // An agent gets the same version with the real token key once its certificate has the role.
  if (current != nullptr && current->incarnation == incarnation &&
      (current->record.version > record.version || current->record == record))
    return Ok();
  if (Status activated = Activate(incarnation, record); !activated.ok()) return activated;
  Save();
  return Ok();
}

Status Guard::Activate(uint64_t incarnation, const PolicyRecord& record) {
  const std::string name = "access policy version " + std::to_string(record.version);
  if (record.secret.empty()) return DataLoss(name + " has no token key");
  Result<Policy> policy = ParsePolicy(record.text, name);
  if (!policy.ok()) return policy.status();
  metrics::Counter& total = policy->enforced ? denied_ : reported_;
  const std::shared_ptr<const ActivePolicy> next(new ActivePolicy{
      incarnation, record, *std::move(policy), Tokens(record.secret), Denials(total)});
  {
    const MutexLock lock(mutex_);
    active_ = next;
  }
  version_ = record.version;
  known_ = true;
  LogInfo("access_policy", {{"version", record.version}, {"mode", next->policy.Mode()}});
  return Ok();
}

void Guard::DropUnless(uint64_t incarnation) {
  {
    const MutexLock lock(mutex_);
    if (active_ == nullptr || active_->incarnation == incarnation) return;
    active_ = nullptr;
  }
  version_ = 0;
  LogWarning("access_policy_dropped", {{"reason", "the restored or recreated cluster has none"},
                                       {"remedy", "run assentctl policy apply"}});
  Save();
}

void Guard::Save() {
  const MutexLock lock(file_mutex_);
  if (file_.empty()) return;
  Status saved;
  if (const auto current = active()) {
    saved = WriteWhole(file_, SavedForm(current->incarnation, current->record), 0600,
                       WriteMode::kReplace);
  } else {
    ::unlink(file_.c_str());
  }
  if (!unsaved_.exchange(!saved.ok()) && !saved.ok())
    LogError("access_policy_not_saved", {{"error", saved.message()}});
}

void Guard::Tend() {
  if (const auto current = active()) connections_.CloseRevoked(current->policy);
  if (unsaved_) Save();
}

bool Guard::Revokes(const Identity& identity) const {
  const auto current = active();
  return current != nullptr && current->policy.Revokes(identity);
}

Report Guard::MakeReport() const {
  Report report;
  if (const auto current = active()) {
    report.version = current->record.version;
    current->denials.CopyTo(&report);
  }
  return report;
}

void Guard::Expose(metrics::Page& page) const {
  page.Counters("assent_access_denied_total", "Failed access checks, by the mode of the policy.")
      .Series({{"mode", "enforce"}}, denied_)
      .Series({{"mode", "report"}}, reported_);
  page.Gauges("assent_access_policy_version", "Version of the access policy; 0 if there is none.")
      .Series({}, static_cast<double>(version()));
}

}  // namespace assent::access
