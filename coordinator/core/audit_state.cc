#include "coordinator/core/audit_state.h"

#include <algorithm>
#include <iterator>

#include "base/ids.h"

namespace assent::coordinator {
namespace {

// The subject may be the gid of a branch.
std::string GtridOf(const std::string& subject) {
  const Result<Gid> gid = ParseGid(subject);
  return gid.ok() ? ToString(gid->gtrid) : subject;
}

}  // namespace

bool AuditState::Add(const acts::Act& act) {
  if (act.number != next_number()) return false;
  kept.push_back(act);
  if (kept.size() > kKeptMax) {
    before = kept.front().chain;
    kept.pop_front();
  }
  NoteResolution(act);
  if (act.ends != 0) return true;
  if (act.kind == acts::Kind::kPause) paused.insert_or_assign(act.subject, act);
  if (act.kind == acts::Kind::kResume) paused.erase(act.subject);
  return true;
}

const acts::Act* AuditState::Find(uint64_t number) const {
  if (kept.empty() || number < kept.front().number || number > kept.back().number) return nullptr;
  return &kept[number - kept.front().number];
}

void AuditState::NoteResolution(const acts::Act& act) {
  const bool commit = act.kind == acts::Kind::kResolveCommit;
  if (!commit && act.kind != acts::Kind::kResolveRollback) return;
  const std::string gtrid = GtridOf(act.subject);
  if (act.ends != 0) {
    const auto found = resolved.find(gtrid);
    if (act.result != acts::kTooLate || found == resolved.end()) return;
    std::erase_if(found->second, [&](const Resolution& one) { return one.number == act.ends; });
    if (found->second.empty()) resolved.erase(found);
    return;
  }
  std::vector<Resolution>& all = resolved[gtrid];
  all.push_back({.number = act.number, .commit = commit});
  if (all.size() > kResolutionsMax) all.erase(all.begin());
  if (resolved.size() > kResolvedMax) DropOldResolutions();
}

void AuditState::DropOldResolutions() {
  std::vector<uint64_t> last;
  for (const auto& [gtrid, all] : resolved) last.push_back(all.back().number);
  const auto middle = last.begin() + std::ssize(last) / 2;
  std::nth_element(last.begin(), middle, last.end());
  std::erase_if(resolved, [&](const auto& one) { return one.second.back().number < *middle; });
}

std::optional<bool> AuditState::ResolvedBefore(const std::string& gtrid, uint64_t number,
                                               bool commit) const {
  std::optional<bool> committed;
  const auto found = resolved.find(gtrid);
  if (found == resolved.end()) return committed;
  for (const Resolution& one : found->second) {
    if (one.number < number && committed != !commit) committed = one.commit;
  }
  return committed;
}

const acts::Act* AuditState::FindPause(const std::string& resource) const {
  auto it = paused.find(resource);
  return it == paused.end() ? nullptr : &it->second;
}

}  // namespace assent::coordinator
