// What the absence of a record from the journal proves (docs/protocols.md 10.1). It is stored as
// short notes in INC records. Older agents ignore the notes and drop them, which ends the coverage.
#pragma once

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace assent::agent {

class Coverage {
 public:
  // Of complete_from() and of later_attempts(). The oldest entries are dropped.
  static constexpr size_t kEntriesMax = 256;

  // Applies a stored note. Unknown notes are ignored.
  void Read(std::string_view note);
  // Called after the last Read. Ends the coverage unless every unforced record has survived.
  void Start(const std::string& boot_id, bool bytes_lost);
  void Close() { closed_ = true; }
  // All notes, for a new file. There is at least one.
  std::vector<std::string> Notes() const;

  // Each of these returns the note to store, or an empty string if nothing has changed.
  // `next`: the gtrid that a leader will issue next.
  std::string LeaderSeen(const Gtrid& next);
  std::string AppFinishes(const std::string& resource);
  std::string Enlisted(const Gid& gid);

  const std::deque<Gtrid>& complete_from() const { return complete_from_; }
  const std::set<std::string>& app_finished() const { return app_finished_; }
  // Each has replaced the earlier attempts of its branch.
  const std::deque<Gid>& later_attempts() const { return later_attempts_; }

 private:
  void SetCompleteFrom(const Gtrid& first);

  std::string boot_id_;
  bool closed_ = false;
  bool after_gap_ = false;  // This process began without coverage.
  std::deque<Gtrid> complete_from_;
  std::set<std::string> app_finished_;
  std::deque<Gid> later_attempts_;
  std::vector<Gtrid> newest_leaders_;
};

}  // namespace assent::agent
