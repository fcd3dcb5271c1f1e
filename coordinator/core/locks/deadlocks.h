// Detects deadlocks that span several databases, which no single database can see
// (docs/internals/protocols.md 5.2).
//
// Samples of two databases are not simultaneous, so an apparent cycle of waits may never have
// existed. An apparent cycle therefore starts a round, in which the databases are sampled again. A
// wait that was reported before the round, and is unchanged in a sample that began after the round
// started, existed at the start of the round. A cycle of such waits was a deadlock at that moment,
// and only an abort ends it.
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
  // `waiter` waits in `resource` for the next step's waiter; the last waits for the first.
  struct Step {
    Gtrid waiter;
    std::string resource;

    bool operator==(const Step&) const = default;
  };
  struct Findings {
    // Each cycle starts with its victim: the youngest transaction that holds a lock.
    std::vector<std::vector<Step>> deadlocks;
    std::vector<Source> look_again;  // To be sampled again, for round().
  };
  // The coordinator's information about a transaction.
  struct Known {
    // Whether the transaction is known here and undecided.
    std::function<bool(const Gtrid&)> undecided;
    // Called only for transactions on an apparent cycle. nullopt: not known yet, so its cycles are
    // deferred.
    std::function<std::optional<MonotonicTime>(const Gtrid&)> begun_at;
  };

  // Rounds are numbered from `round` on, because agents may still answer the rounds of an earlier
  // run of this process.
  explicit Deadlocks(uint64_t round) : round_(round) {}

  Findings Hear(const Source& source, const link::LockWaits& seen, const Known& known);
  // Evaluates the stored samples again, after `known` has gained information.
  Findings Judge(const Known& known);
  // The latest round started. Agents cite it in their later samples.
  uint64_t round() const { return round_; }
  // Discards the samples of a closed link.
  void Close(uint64_t link);

 private:
  struct Wait {
    Gtrid waiter;
    Gtrid holder;
    uint64_t wait = 0;
    uint64_t since = 0;  // The round in which it was first reported.
  };
  struct Seen {
    uint64_t round = 0;  // The latest round that started before this sample.
    std::vector<Wait> waits;
  };
  struct Edge {
    const Wait* wait = nullptr;
    const Source* source = nullptr;
  };
  struct Node {
    std::vector<Edge> waits;
    std::vector<Gtrid> behind;  // The transactions that wait for this one.
    size_t holders_left = 0;    // The number of `waits` whose holder is still in the graph.
    size_t behind_left = 0;
  };
  using Graph = std::map<Gtrid, Node>;
  using Counts = std::function<bool(const Gtrid&)>;
  // Younger transactions rank higher.
  using Ranks = std::map<Gtrid, size_t>;

  // The transactions that may be on a cycle of waits that all existed at the start of `round`.
  // Round 0 considers all known waits.
  Graph WaitsAt(uint64_t round, const Counts& counts) const;
  static std::vector<Gtrid> OldestFirst(const Graph& graph, const Known& known);
  std::vector<std::vector<Step>> Proved(const std::vector<Gtrid>& oldest_first) const;
  // Starts a round if the remaining apparent cycles need one, and returns their sources.
  std::vector<Source> BeginRound(const Counts& counts);
  // Removes `gtrids`, and then every transaction that is left without a holder or a waiter.
  static void Drop(std::vector<Gtrid> gtrids, Graph* graph);
  static std::vector<Step> CycleThrough(const Gtrid& first, const Graph& graph);
  // Rotates the victim to the front. `cycle` starts with its youngest transaction, which stays
  // first if the whole cycle is in one database.
  static void RotateVictimToFront(const Ranks& ranks, std::vector<Step>* cycle);

  std::map<Source, Seen> seen_;
  uint64_t round_;
};

}  // namespace assent::coordinator
