#include "coordinator/core/locks/deadlocks.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {

Deadlocks::Findings Deadlocks::Hear(const Source& source, const link::LockWaits& seen,
                                    const Known& known) {
  std::map<std::tuple<Gtrid, Gtrid, uint64_t>, uint64_t> heard;
  if (auto before = seen_.find(source); before != seen_.end()) {
    for (const Wait& one : before->second.waits) {
      heard.emplace(std::tuple(one.waiter, one.holder, one.wait), one.since);
    }
  }
  if (seen.waits.empty()) {
    seen_.erase(source);
    return {};
  }
  // A higher round number is from another run of this process.
  Seen now{.round = seen.round <= round_ ? seen.round : 0};
  for (const link::LockWait& one : seen.waits) {
    const auto same = heard.find({one.waiter, one.holder, one.wait});
    now.waits.push_back(
        {one.waiter, one.holder, one.wait, same == heard.end() ? round_ : same->second});
  }
  seen_[source] = std::move(now);
  return Judge(known);
}

Deadlocks::Findings Deadlocks::Judge(const Known& known) {
  const Graph suspects = WaitsAt(0, known.undecided);
  if (suspects.empty()) return {};
  Findings findings{.deadlocks = Proved(OldestFirst(suspects, known)), .look_again = {}};
  std::set<Gtrid> victims;
  for (const auto& deadlock : findings.deadlocks) victims.insert(deadlock.front().waiter);
  findings.look_again = BeginRound(
      [&](const Gtrid& gtrid) { return suspects.contains(gtrid) && !victims.contains(gtrid); });
  return findings;
}

// Omits transactions whose age is unknown.
std::vector<Gtrid> Deadlocks::OldestFirst(const Graph& graph, const Known& known) {
  std::set<std::pair<MonotonicTime, Gtrid>> begun;
  for (const auto& [gtrid, node] : graph) {
    if (const auto at = known.begun_at(gtrid)) begun.emplace(*at, gtrid);
  }
  std::vector<Gtrid> gtrids;
  gtrids.reserve(begun.size());
  for (const auto& [at, gtrid] : begun) gtrids.push_back(gtrid);
  return gtrids;
}

std::vector<std::vector<Deadlocks::Step>> Deadlocks::Proved(
    const std::vector<Gtrid>& oldest_first) const {
  Ranks left;
  for (const Gtrid& gtrid : oldest_first) left.emplace(gtrid, left.size());
  // A cycle can be proved for any round that all of its databases have answered.
  std::set<uint64_t> rounds;
  for (const auto& [from, one] : seen_) rounds.insert(one.round);
  rounds.erase(0);
  if (MutantOn(Mutant::kDeadlockAtOnce)) rounds.insert(0);
  std::vector<std::vector<Step>> deadlocks;
  for (const uint64_t round : rounds) {
    Graph lasting = WaitsAt(round, [&left](const Gtrid& gtrid) { return left.contains(gtrid); });
    for (auto youngest = oldest_first.rbegin(); youngest != oldest_first.rend(); ++youngest) {
      while (lasting.contains(*youngest)) {
        std::vector<Step> cycle = CycleThrough(*youngest, lasting);
        if (cycle.empty()) {
          Drop({*youngest}, &lasting);
          break;
        }
        RotateVictimToFront(left, &cycle);
        left.erase(cycle.front().waiter);
        Drop({cycle.front().waiter}, &lasting);
        deadlocks.push_back(std::move(cycle));
      }
    }
  }
  return deadlocks;
}

// If a round is already in progress for a cycle, none of the cycle's waits is newer than that
// round.
std::vector<Deadlocks::Source> Deadlocks::BeginRound(const Counts& counts) {
  const Graph unproved = WaitsAt(0, counts);
  bool is_new = false;
  std::set<Source> sources;
  for (const auto& [waiter, node] : unproved) {
    for (const Edge& edge : node.waits) {
      if (!unproved.contains(edge.wait->holder)) continue;
      is_new = is_new || edge.wait->since == round_;
      sources.insert(*edge.source);
    }
  }
  if (!is_new) return {};
  ++round_;
  return {sources.begin(), sources.end()};
}

void Deadlocks::Close(uint64_t link) {
  std::erase_if(seen_, [link](const auto& one) { return one.first.link == link; });
}

Deadlocks::Graph Deadlocks::WaitsAt(uint64_t round, const Counts& counts) const {
  Graph graph;
  for (const auto& [source, seen] : seen_) {
    for (const Wait& wait : seen.waits) {
      const bool lasted = round == 0 || (wait.since < round && round <= seen.round);
      if (!lasted || !counts(wait.waiter) || !counts(wait.holder)) continue;
      Node& waiter = graph[wait.waiter];
      waiter.waits.push_back({&wait, &source});
      ++waiter.holders_left;
      Node& holder = graph[wait.holder];
      holder.behind.push_back(wait.waiter);
      ++holder.behind_left;
    }
  }
  std::vector<Gtrid> ends;
  for (const auto& [gtrid, node] : graph) {
    if (node.holders_left == 0 || node.behind_left == 0) ends.push_back(gtrid);
  }
  Drop(std::move(ends), &graph);
  return graph;
}

void Deadlocks::Drop(std::vector<Gtrid> gtrids, Graph* graph) {
  while (!gtrids.empty()) {
    const auto dropped = graph->extract(gtrids.back());
    gtrids.pop_back();
    if (dropped.empty()) continue;
    for (const Edge& edge : dropped.mapped().waits) {
      const auto holder = graph->find(edge.wait->holder);
      if (holder != graph->end() && --holder->second.behind_left == 0) {
        gtrids.push_back(holder->first);
      }
    }
    for (const Gtrid& gtrid : dropped.mapped().behind) {
      const auto waiter = graph->find(gtrid);
      if (waiter != graph->end() && --waiter->second.holders_left == 0) gtrids.push_back(gtrid);
    }
  }
}

// A shortest cycle, starting at `first`; empty if there is none.
std::vector<Deadlocks::Step> Deadlocks::CycleThrough(const Gtrid& first, const Graph& graph) {
  std::map<Gtrid, Edge> reached;  // The wait by which each transaction was first reached.
  std::vector<Gtrid> queue = {first};
  for (size_t next = 0; next < queue.size() && !reached.contains(first); ++next) {
    const Gtrid waiter = queue[next];
    for (const Edge& edge : graph.at(waiter).waits) {
      const Gtrid& holder = edge.wait->holder;
      if (graph.contains(holder) && reached.emplace(holder, edge).second) queue.push_back(holder);
    }
  }
  std::vector<Step> cycle;
  if (!reached.contains(first)) return cycle;
  Gtrid at = first;
  do {
    const Edge& edge = reached.at(at);
    cycle.push_back({edge.wait->waiter, edge.source->resource});
    at = edge.wait->waiter;
  } while (at != first);
  std::reverse(cycle.begin(), cycle.end());
  return cycle;
}

// A transaction that is merely ahead in a lock's queue also blocks others, but aborting it would
// not help. One that waits in one database and blocks a transaction in another holds a lock there.
void Deadlocks::RotateVictimToFront(const Ranks& ranks, std::vector<Step>* cycle) {
  auto victim = cycle->end();
  auto before = cycle->end() - 1;
  for (auto one = cycle->begin(); one != cycle->end(); before = one++) {
    if (before->resource == one->resource) continue;
    if (victim == cycle->end() || ranks.at(victim->waiter) < ranks.at(one->waiter)) victim = one;
  }
  if (victim != cycle->end()) std::rotate(cycle->begin(), victim, cycle->end());
}

}  // namespace assent::coordinator
