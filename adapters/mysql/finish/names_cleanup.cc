#include "adapters/mysql/finish/names_cleanup.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "adapters/common/history.h"
#include "adapters/mysql/connection/delete_rows.h"
#include "adapters/mysql/replication/history.h"

namespace assent::adapters::mysql {
namespace {

constexpr std::chrono::milliseconds kDeletionTimeMax{500};

// Receives each row once, and returns the name of a row to delete, which may be an earlier one.
class Sieve {
 public:
  Sieve(const std::map<std::string, CommitMarker>& prepared, MarkRows marks)
      : prepared_(prepared), marks_(std::move(marks)) {}

  std::optional<std::string> Take(CommittedName row) {
    return row.marker ? TakeMarker(std::move(row)) : TakeBranch(std::move(row));
  }

 private:
  // A marker is evidence only against commits of an earlier run. Those that only a replica has soon
  // exceed kInheritedAgeMax; the factor allows for clock skew.
  bool IsEvidence(const CommitMarker& marker, int64_t now) const {
    return marker.run >= now - 2 * kInheritedAgeMax.count() ||
           std::ranges::any_of(prepared_, [&](const auto& other) {
             return other.second.server_id == marker.server_id && other.second.run < marker.run;
           });
  }

  // The name breaks ties, so that agents with different rows never delete all markers of a run.
  std::optional<std::string> TakeMarker(CommittedName row) {
    if (!IsEvidence(*row.marker, row.now)) return std::move(row.name);
    std::pair other(row.marker->run, std::move(row.name));
    const auto [latest, is_first] = markers_.try_emplace(row.marker->server_id, other);
    if (is_first) return std::nullopt;
    if (latest->second < other) latest->second.swap(other);
    return std::move(other.second);
  }

  std::optional<std::string> TakeBranch(CommittedName row) {
    const Result<Gid> gid = ParseGid(row.text.substr(0, row.text.find(' ')));
    if (!gid.ok()) return std::move(row.name);
    const Gtrid& gtrid = gid->gtrid;
    const std::string group = MarkName(gid->bqual.resource, gtrid.incarnation, gtrid.group);
    const auto mark = marks_.find(group);
    const Position position{gtrid.epoch, gtrid.seq};
    if (mark == marks_.end() || position < Position{mark->second.epoch, mark->second.seq}) {
      return std::move(row.name);
    }
    auto& kept = branches_[group];
    kept.emplace(position, std::move(row.name));
    if (kept.size() <= kBranchRowsKeptMax) return std::nullopt;
    return std::move(kept.extract(kept.begin()).value().second);
  }

  using Position = std::pair<uint64_t, uint64_t>;  // The epoch and the sequence number.

  const std::map<std::string, CommitMarker>& prepared_;
  const MarkRows marks_;
  std::map<uint64_t, std::pair<int64_t, std::string>> markers_;  // The run and the name, by server.
  std::map<std::string, std::set<std::pair<Position, std::string>>> branches_;  // By group.
};

}  // namespace

std::optional<SqlError> DeleteCommittedNames(Connection& connection,
                                             const std::map<std::string, CommitMarker>& prepared) {
  std::optional<Sieve> sieve;
  std::chrono::steady_clock::duration spent{};  // Only deletions count, so each call progresses.
  for (std::string after; spent < kDeletionTimeMax;) {
    const auto began = std::chrono::steady_clock::now();
    auto answer = ReadCommittedNames(connection, after, kRowsDeletedAtOnce);
    auto* rows = std::get_if<std::vector<CommittedName>>(&answer);
    if (rows == nullptr) return std::get<SqlError>(answer);
    if (rows->empty()) break;
    if (!sieve) {
      std::optional<MarkRows> marks = ReadAllMarks(connection);
      if (!marks) break;
      sieve.emplace(prepared, *std::move(marks));
    }
    after = rows->back().name;
    std::vector<std::string> names;
    for (CommittedName& row : *rows) {
      if (auto name = sieve->Take(std::move(row))) names.push_back(*std::move(name));
    }
    if (!DeleteNames(connection, names) || rows->size() < kRowsDeletedAtOnce) break;
    if (!names.empty()) spent += std::chrono::steady_clock::now() - began;
  }
  return std::nullopt;
}

}  // namespace assent::adapters::mysql
