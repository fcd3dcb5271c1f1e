#include "participant-agent/journal/coverage.h"

#include <algorithm>

namespace assent::agent {
namespace {

auto InGroupOf(const Gtrid& gtrid) {
  return [&gtrid](const Gtrid& other) {
    return other.incarnation == gtrid.incarnation && other.group == gtrid.group;
  };
}

}  // namespace

void Coverage::Read(std::string_view note) {
  const size_t equals = note.find('=');
  if (equals == std::string_view::npos) return;
  const std::string_view key = note.substr(0, equals);
  const std::string value(note.substr(equals + 1));
  if (key == "boot" || key == "closed") {
    boot_id_ = value;
    closed_ = key == "closed";
  } else if (key == "app") {
    AppFinishes(value);
  } else if (key == "from") {
    if (const Result<Gtrid> first = ParseGtrid(value); first.ok()) SetCompleteFrom(*first);
  } else if (key == "attempt") {
    if (const Result<Gid> gid = ParseGid(value); gid.ok()) Enlisted(*gid);
  }
}

void Coverage::Start(const std::string& boot_id, bool bytes_lost) {
  const bool same_boot = !boot_id.empty() && boot_id == boot_id_;
  if (bytes_lost || !(closed_ || same_boot)) complete_from_.clear();
  after_gap_ = complete_from_.empty();
  boot_id_ = boot_id;
  closed_ = false;
}

std::vector<std::string> Coverage::Notes() const {
  std::vector<std::string> notes = {(closed_ ? "closed=" : "boot=") + boot_id_};
  for (const Gtrid& first : complete_from_) notes.push_back("from=" + ToString(first));
  for (const std::string& resource : app_finished_) notes.push_back("app=" + resource);
  for (const Gid& gid : later_attempts_) notes.push_back("attempt=" + ToString(gid));
  return notes;
}

std::string Coverage::LeaderSeen(const Gtrid& next) {
  const auto newest = std::ranges::find_if(newest_leaders_, InGroupOf(next));
  if (newest != newest_leaders_.end() && newest->epoch >= next.epoch) return "";
  std::erase_if(newest_leaders_, InGroupOf(next));
  newest_leaders_.push_back(next);
  // The first leader seen after a gap may have been deposed already. A later term whose start this
  // process did not see may then have begun before the gap.
  const bool may_predate_gap = after_gap_ && next.seq > 0;
  if (!may_predate_gap && std::ranges::any_of(complete_from_, InGroupOf(next))) return "";
  SetCompleteFrom(next);
  return "from=" + ToString(next);
}

std::string Coverage::AppFinishes(const std::string& resource) {
  return app_finished_.insert(resource).second ? "app=" + resource : "";
}

std::string Coverage::Enlisted(const Gid& gid) {
  if (gid.bqual.attempt <= 1) return "";
  later_attempts_.push_back(gid);
  if (later_attempts_.size() > kEntriesMax) later_attempts_.pop_front();
  return "attempt=" + ToString(gid);
}

void Coverage::SetCompleteFrom(const Gtrid& first) {
  std::erase_if(complete_from_, InGroupOf(first));
  complete_from_.push_back(first);
  if (complete_from_.size() > kEntriesMax) complete_from_.pop_front();
}

}  // namespace assent::agent
