// Determines which commits a server has, from its answer to a history check
// (docs/internals/history.md). Pure.
#pragma once

#include <string>
#include <vector>

#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

// A query, with the state of the history when it was sent.
struct ServerCheck {
  history::Query query{};
  uint64_t generation = 0;
  uint64_t mark = 0;
  uint64_t branches = 0;
  bool complete = false;           // It probes every recent branch, and then the last two marks.
  std::vector<uint64_t> probed{};  // The numbers of the probed branches.
  std::vector<bool> ended{};       // With `complete`: whether their transactions had ended.
};

void ProbeEverything(const DecisionTable& table, const ResourceHistory& history,
                     ServerCheck* check);
void ProbeLateBranches(const ResourceHistory& history, ServerCheck* check);

inline bool IsSameRun(const history::Report& a, const history::Report& b) {
  return a.now.run == b.now.run && a.identity == b.identity;
}

// Whether this is the generation's server, and its data has not been replaced.
bool Continues(const ResourceHistory& history, const ServerCheck& check,
               const history::Report& report);

// The record that starts the resource's first generation, on the reported server.
HistoryChange FirstGeneration(const history::Report& report);

// The record for a check that requested a mark, whether or not the row could be written.
HistoryChange MarkWritten(const ResourceHistory& history, const ServerCheck& check,
                          const history::Report& report);

// Evaluates a candidate for the next generation from its answer to a complete check.
class Successor {
 public:
  // No HISTORY record may have been applied to `history` since the check was sent.
  Successor(const ResourceHistory& history, const ServerCheck& check,
            const history::Report& report);

  // Whether the server may be a copy that diverged while another one took the resource's commits.
  bool IsFenced() const;
  // `next` is the leader's next gtrid.
  HistoryChange NextGeneration(const DecisionTable& table, const Gtrid& next) const;

 private:
  bool IsSameServer() const;
  bool IsRestart() const;
  bool HasRecentMark() const;
  bool PositionCounts(const RecentBranch& branch) const;
  std::optional<Torn> JudgeCovered(const RecentBranch& branch, history::Presence presence) const;
  std::optional<Torn> Judge(size_t probe) const;
  Loss FindLoss(const DecisionTable& table, const Gtrid& next) const;
  std::string Cause() const;

  const ResourceHistory& history_;
  const ServerCheck& check_;
  const history::Report& report_;
  LoggedMark held_;  // The last mark that the server has.
};

}  // namespace assent::coordinator
