// The logged audit entries, and the state that they leave in force. Part of the decision table, so
// identical on every replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/acts/act.h"

namespace assent::coordinator {

struct AuditState {
  // Older entries are dropped.
  static constexpr size_t kKeptMax = 10'000;
  // Beyond this many resolved transactions, the half with the oldest resolutions is dropped.
  static constexpr size_t kResolvedMax = 100'000;
  static constexpr size_t kResolutionsMax = 16;  // Of one transaction.

  // Records that an operator resolved branches of a transaction.
  struct Resolution {
    uint64_t number = 0;  // Of the audit entry.
    bool commit = false;

    bool operator==(const Resolution&) const = default;
  };

  std::deque<acts::Act> kept;               // Oldest first.
  std::string before;                       // The chain hash of the newest dropped entry.
  std::map<std::string, acts::Act> paused;  // The entry that paused each resource.
  // By gtrid. Kept even after the entries were dropped or the transaction was forgotten, because an
  // agent that was disconnected may still report one of its branches.
  std::map<std::string, std::vector<Resolution>> resolved;

  bool operator==(const AuditState&) const = default;

  // Returns false if the entry does not have the next number, and so is not part of the chain.
  bool Add(const acts::Act& act);

  uint64_t next_number() const { return kept.empty() ? 1 : kept.back().number + 1; }
  const std::string& chain() const { return kept.empty() ? before : kept.back().chain; }
  // Null if the entry does not exist or was dropped.
  const acts::Act* Find(uint64_t number) const;
  // Whether the entries before `number` ordered branches of this transaction committed. If they
  // disagree, returns the opposite of `commit`. nullopt if there are none.
  std::optional<bool> ResolvedBefore(const std::string& gtrid, uint64_t number, bool commit) const;
  const acts::Act* FindPause(const std::string& resource) const;
  // Called by Add, and for the entries of a snapshot that stores no resolutions.
  void NoteResolution(const acts::Act& act);

 private:
  void DropOldResolutions();
};

}  // namespace assent::coordinator
