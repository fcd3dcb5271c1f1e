#include "participant-agent/journal/coverage.h"

namespace assent::agent {
namespace {

// Returns the note that stores the new entry.
std::string AddStart(const char* key, const Gtrid& first, std::vector<Gtrid>* starts) {
  starts->push_back(first);
  if (starts->size() > Coverage::kEntriesMax) starts->erase(starts->begin());
  return std::string(key) + "=" + ToString(first);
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
  } else if (key == "attempt") {
    if (const Result<Gid> gid = ParseGid(value); gid.ok()) Enlisted(*gid);
  } else if (const Result<Gtrid> first = ParseGtrid(value); first.ok()) {
    for (Stored* kind : {&commits_, &attempts_}) {
      if (key == kind->from_key) AddStart(kind->from_key, *first, &kind->range.from);
      if (key == kind->term_key) AddStart(kind->term_key, *first, &kind->range.terms);
    }
  }
}

void Coverage::Start(const std::string& boot_id, bool bytes_lost) {
  const bool same_boot = !boot_id.empty() && boot_id == boot_id_;
  if (bytes_lost || !(closed_ || same_boot)) commits_.range = {};
  if (bytes_lost) attempts_.range = {};
  boot_id_ = boot_id;
  closed_ = false;
}

std::vector<std::string> Coverage::Notes() const {
  std::vector<std::string> notes = {(closed_ ? "closed=" : "boot=") + boot_id_};
  for (const Stored* kind : {&commits_, &attempts_}) {
    for (const Gtrid& first : kind->range.from)
      notes.push_back(kind->from_key + ("=" + ToString(first)));
    for (const Gtrid& first : kind->range.terms)
      notes.push_back(kind->term_key + ("=" + ToString(first)));
  }
  for (const std::string& resource : app_finished_) notes.push_back("app=" + resource);
  for (const Gid& gid : later_attempts_) notes.push_back("attempt=" + ToString(gid));
  return notes;
}

std::vector<std::string> Coverage::LeaderSeen(const Gtrid& next) {
  std::vector<std::string> notes;
  for (Stored* kind : {&commits_, &attempts_}) {
    if (!kind->range.Covers(next))
      notes.push_back(AddStart(kind->term_key, next, &kind->range.terms));
  }
  return notes;
}

// A leader that began and logged a transaction after the gap had no working successor before it.
std::vector<std::string> Coverage::CommitOrdered(const Gid& gid) {
  std::vector<std::string> notes;
  if (gid.bqual.mode == Mode::kQuorum) return notes;  // Voters decide without the log.
  for (Stored* kind : {&commits_, &attempts_}) {
    if (kind->range.CoversAllFrom(gid.gtrid) || !kind->range.Covers(gid.gtrid)) continue;
    notes.push_back(AddStart(kind->from_key, gid.gtrid, &kind->range.from));
  }
  return notes;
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

}  // namespace assent::agent
