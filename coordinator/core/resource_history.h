// The history that the server of each resource must have, and the commits that servers have lost
// (docs/internals/history.md). Part of the replicated state.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/types/history.h"
#include "coordinator/core/ended_transactions.h"

namespace assent::coordinator {

// The upper half of a mark's number is its generation.
inline constexpr int kMarkGenerationShift = 32;

// The prefix of a vote's position if no agent could write a mark since the transaction began.
inline constexpr std::string_view kUnwatched = "unwatched";

// The period in which one run of one server takes the resource's branches.
struct Generation {
  uint64_t number = 0;
  std::string identity{};
  std::string server{};
  std::string run{};
  Position since{};     // Transactions from this one on began in this generation.
  Position unbroken{};  // Transactions from this one on saw no server change except restarts.
  // Whether the server's marks show that it has replicated from its predecessor. A position that it
  // has received then proves that it has the branch.
  bool positions_count = false;
  bool operator==(const Generation&) const = default;
};

struct LoggedMark {
  history::Mark row{};
  bool stored = false;  // The row was written. If not, only `position` can prove a server has it.
  std::string position{};
  bool operator==(const LoggedMark&) const = default;
};

struct RecentBranch {
  Gid gid;
  std::string evidence;
  history::Stamp stamp;
  // The older of the last two marks at the decision. Snapshots omit it; 0: unknown.
  uint64_t mark = 0;
  bool operator==(const RecentBranch& other) const {
    return gid == other.gid && evidence == other.evidence && stamp == other.stamp;
  }
};

struct ResourceHistory {
  // `recent` has the branches after the previous mark, within these bounds.
  static constexpr size_t kRecentMin = 256;
  static constexpr size_t kRecentMax = 2'048;

  Generation generation;
  LoggedMark mark;
  LoggedMark previous;
  uint64_t stored = 0;     // The number of the last stored mark.
  uint64_t unlisted = 0;   // The last mark that covers commits omitted from `branches`.
  uint64_t fence = 0;      // A server without this mark must be accepted by an operator.
  std::string rival;       // The server against which the fence was raised.
  uint64_t branches = 0;   // The count of committed branches, which are numbered from 1.
  uint64_t checked = 0;    // No branch up to this one is late.
  uint64_t last_late = 0;  // The last late branch, derived from the other fields. 0: none.
  std::deque<RecentBranch> recent;
  bool operator==(const ResourceHistory&) const = default;

  uint64_t FirstRecent() const { return branches - recent.size() + 1; }
  const RecentBranch& Branch(uint64_t number) const { return recent[number - FirstRecent()]; }
  // Whether the branch voted in an earlier generation, and this generation's server has not been
  // checked for it.
  bool IsLate(uint64_t number) const;
  bool HasLate() const { return last_late > checked; }
  void FindLastLate();
};

// From least to most certain. The numbers are those of assent.v1.TornTransaction.Kind.
enum class Torn : uint8_t { kInPeriod = 1, kRecommitted = 2, kUnproven = 3, kLost = 4 };

// Gtrids of one incarnation. `end` is excluded.
struct GtridRange {
  Gtrid first;
  Gtrid end;
  bool operator==(const GtridRange&) const = default;
};

struct Loss {
  static constexpr size_t kSuspectsMax = 10'000;  // Further suspects are added to `ranges`.

  bool proven = false;
  std::string cause{};
  std::map<Gtrid, Torn> suspects{};
  std::vector<GtridRange> ranges{};  // One for each incarnation.
  uint64_t version = 0;              // Counts the merges.
  bool operator==(const Loss&) const = default;

  bool empty() const { return suspects.empty() && ranges.empty(); }
  void Add(const Gtrid& gtrid, Torn kind);
  void Add(const GtridRange& range);
  void Merge(const Loss& later);
};

// The HISTORY record.
struct HistoryChange {
  // The numbers are those of assent.v1.HistoryChange.Kind.
  enum class Kind : uint8_t { kGeneration = 1, kMark = 2, kFence = 3, kClear = 4 };
  Kind kind = Kind::kMark;
  std::string resource{};
  Generation generation{};  // With kMark and kFence, only its number.
  LoggedMark mark{};        // With kGeneration, the last mark that the new server has.
  uint64_t checked = 0;
  bool covers_unlisted = false;
  std::string rival{};
  Loss loss{};  // With kClear, only its version.
  bool operator==(const HistoryChange&) const = default;
};

struct Histories {
  std::map<std::string, ResourceHistory> of;
  std::map<std::string, Loss> losses;
  bool operator==(const Histories&) const = default;

  const ResourceHistory* Find(const std::string& resource) const;
  const Loss* FindLoss(const std::string& resource) const;
  void Add(const Decision& decision);
  // This branch's outcome is already reported, so later checks must not report it again.
  void NoteHeuristic(const Gid& gid);
  // Returns false if the record is outdated.
  bool Apply(const HistoryChange& change);
  void Remove(const std::string& resource);
};

}  // namespace assent::coordinator
