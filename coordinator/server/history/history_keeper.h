// Runs the HistoryWatch of each resource, and routes work by its results.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/history/history_watch.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class HistoryKeeper {
 public:
  HistoryKeeper(Node& node, LiveTransactions& live, FinishingTransactions& finishing,
                RecordedTransactions& recorded)
      : node_(node), live_(live), finishing_(finishing), recorded_(recorded) {}

  // ---- Agents ----
  void LinkOpened(AgentRegistry::Link& link);
  void LinkClosed(const AgentHello& hello);
  void Recheck(LinkId link, const std::string& resource);
  void Take(LinkId link, history::Report report);
  // Answers it, but orders no commit on a server that is unchecked or refused.
  void Inquire(AgentRegistry::Link& link, const Inquiry& inquiry);
  // Whether Dismisses can't judge the report yet, because its server may start a generation.
  bool IsPremature(const AgentRegistry::Link& link, const FinishReported& report) const;
  // Runs `retry` at the link's next change of standing. A later leader receives the report again.
  void Postpone(LinkId link, const Gid& gid, Task retry);
  // Takes a report that an ended commit is absent, if a later generation has checked for it.
  bool Dismisses(AgentRegistry::Link& link, const FinishReported& report) const;

  // ---- The log ----
  void Applied(const Decision& decision);
  void Applied(const HistoryChange& change, bool accepted);

  // Null if no agent checks the resource. The watch advances at the end of the batch.
  HistoryWatch* Change(const std::string& resource);
  const HistoryWatch* Find(const std::string& resource) const;
  // Whether no agent could write a mark since the transaction began.
  bool IsUnwatched(const Gid& gid) const;

  // Runs `task` when no check of a new server is in progress, or after a short timeout.
  void WhenChecked(Task task);

  // After each batch.
  void GoOn();
  void Stop();

 private:
  struct Watched {
    HistoryWatch watch;
    std::optional<TimerQueue::Id> timer{};
    std::map<LinkId, std::map<Gid, Inquiry>> inquiries{};  // Of unchecked links.
    std::map<LinkId, std::map<Gid, Task>> reports{};       // See Postpone.
    std::optional<Position> unwatched_from = Position{};   // Unset while an agent serves.
  };

  void FollowRole();
  void Advance(const std::string& resource, Watched& watched);
  Position OldestUnfinished(const std::string& resource) const;
  HistoryWatch::Context ContextOf(const std::string& resource) const;
  void Publish(const std::string& resource, Watched& watched);

  Node& node_;
  LiveTransactions& live_;
  FinishingTransactions& finishing_;
  RecordedTransactions& recorded_;
  bool active_ = false;
  Term led_term_ = 0;  // 0: this node does not lead.
  std::map<std::string, Watched> watched_;
  std::set<std::string> changed_;
  std::set<std::string> unchecked_;
  std::vector<Task> waiting_;
  MonotonicTime waits_until_{};
};

}  // namespace assent::coordinator
