// Finds transactions that wait for each other over several databases, which no database can see
// (docs/internals/protocols.md 5.2).
//
// What is heard of two databases is not of one moment, so that a cycle of waits may never have
// existed. So when there seems to be one, a round begins: the databases are looked at again. A wait
// that was heard of before the round and is still the same in a look that began after it has lasted
// through the moment when the round began. A cycle of such waits was a deadlock at that moment, and
// nothing but an abort ends it.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "link/messages.h"

namespace assent::coordinator {

// Pure. Not thread-safe.
class Deadlocks {
 public:
  // One database, as one agent sees it.
  struct Source {
    uint64_t link = 0;
    std::string resource;

    auto operator<=>(const Source&) const = default;
  };
  // `waiter` waits in `resource` for the next of the cycle, and the last for the first.
  struct Step {
    Gtrid waiter;
    std::string resource;

    bool operator==(const Step&) const = default;
  };
  struct Findings {
    // Each begins with the transaction that is to be aborted: the youngest that holds a lock.
    std::vector<std::vector<Step>> deadlocks;
    std::vector<Source> look_again;  // With round().
  };
  // What the coordinator knows of a transaction.
  struct Known {
    // It is here, and nothing is decided about it.
    std::function<bool(const Gtrid&)> undecided;
    // Only asked of one that seems to be on a cycle. Nothing: not yet known, and its cycles wait.
    std::function<std::optional<MonotonicTime>(const Gtrid&)> begun_at;
  };

  // Rounds are numbered from `round` on: agents may still answer to an earlier life of this
  // program.
  explicit Deadlocks(uint64_t round) : round_(round) {}

  Findings Hear(const Source& source, const link::LockWaits& seen, const Known& known);
  // What follows from all that was heard, now that more is known.
  Findings Judge(const Known& known);
  // The newest that has begun. Agents name it in what they see from then on.
  uint64_t round() const { return round_; }
  // Nothing more is heard on this link.
  void Close(uint64_t link);

 private:
  struct Wait {
    Gtrid waiter;
    Gtrid holder;
    uint64_t wait = 0;
    uint64_t since = 0;  // The round in which it was first heard of.
  };
  struct Seen {
    uint64_t round = 0;  // The newest that began before this look.
    std::vector<Wait> waits;
  };
  struct Edge {
    const Wait* wait = nullptr;
    const Source* source = nullptr;
  };
  struct Node {
    std::vector<Edge> waits;
    std::vector<Gtrid> behind;  // Who waits for it.
    size_t holders_left = 0;    // Of `waits`.
    size_t behind_left = 0;
  };
  using Graph = std::map<Gtrid, Node>;
  using Counts = std::function<bool(const Gtrid&)>;
  // The younger, the higher.
  using Ranks = std::map<Gtrid, size_t>;

  // Who may be on a cycle of waits that all lasted through the moment when `round` began; 0: of any
  // that are known.
  Graph WaitsAt(uint64_t round, const Counts& counts) const;
  static std::vector<Gtrid> OldestFirst(const Graph& graph, const Known& known);
  std::vector<std::vector<Step>> Proved(const std::vector<Gtrid>& oldest_first) const;
  // Of the waits that still seem to form cycles, if a round has to begin for them.
  std::vector<Source> BeginRound(const Counts& counts);
  // And whoever is on no cycle without them.
  static void Drop(std::vector<Gtrid> gtrids, Graph* graph);
  static std::vector<Step> CycleThrough(const Gtrid& first, const Graph& graph);
  // `cycle` begins with its youngest, and that stays so if all of it is in one database.
  static void BeginWithVictim(const Ranks& ranks, std::vector<Step>* cycle);

  std::map<Source, Seen> seen_;
  uint64_t round_;
};

}  // namespace assent::coordinator
