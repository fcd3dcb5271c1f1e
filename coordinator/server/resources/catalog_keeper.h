// Records the resources that agents name in the catalog, and serves `assentctl resource`.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/state/node.h"

#include "coordinator/server/resources/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class CatalogKeeper {
 public:
  CatalogKeeper(Node& node, AuditRecorder& acts) : node_(node), audit_(acts) {}

  // An agent has connected.
  void Sighted() { due_ = {}; }
  // Updates the gauge of connected agents of every resource.
  void CountAgents();
  // After each batch, so that a resource is in the log before any decision that names it.
  void GoOn();

  void List(ResourcesCall& call) const;
  void Change(CatalogCall& call);

  // ---- The log ----
  void OnLeadershipGained();
  void Applied(const CatalogChange& change);
  void Fail(const Refusal& why);

 private:
  // The resources that unfinished transactions, heuristic outcomes and pauses name, with the
  // reason.
  std::map<std::string, std::string> InUse() const;
  std::optional<Refusal> WhyNot(const CatalogCall& call) const;

  Node& node_;
  AuditRecorder& audit_;
  MonotonicTime due_{};
  std::optional<CatalogCall> proposed_;
};

}  // namespace assent::coordinator
