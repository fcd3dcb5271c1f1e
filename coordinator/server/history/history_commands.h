// Serves `assentctl resource accept`, `torn` and `clear`.
#pragma once

#include <map>
#include <string>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/history/history_keeper.h"
#include "coordinator/server/history/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class HistoryCommands {
 public:
  HistoryCommands(Node& node, AuditRecorder& audit, HistoryKeeper& histories)
      : node_(node), audit_(audit), histories_(histories) {}

  void Accept(AcceptResourceCall& call);
  void Clear(ClearResourceCall& call);
  void List(TornCall& call) const;

  void Applied(const HistoryChange& change, bool accepted);
  void Fail(const Refusal& why);

 private:
  struct Pending {
    Reply<HistoryAnswer> reply;
    std::string run;  // Empty for Clear.
    TimerQueue::Id timeout;
  };

  std::optional<Refusal> WhyNot(const std::string& resource) const;
  // Replies and returns false if another command on the resource is in progress.
  bool Begin(const std::string& resource, std::string run, Reply<HistoryAnswer> reply);
  void End(const std::string& resource, const Answer<HistoryAnswer>& answer);

  Node& node_;
  AuditRecorder& audit_;
  HistoryKeeper& histories_;
  std::map<std::string, Pending> pending_;
};

}  // namespace assent::coordinator
