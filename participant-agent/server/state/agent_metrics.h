// The agent's metrics. They are relaxed atomics (base/metrics), so reading delays no thread; the
// driver takes the only lock just when a resource starts or stops being served. Expose defines the
// metric names, and docs/reference/metrics.md lists them.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/metrics/counter.h"
#include "base/metrics/histogram.h"
#include "base/metrics/page.h"
#include "base/mutex.h"
#include "participant-agent/journal/journal.h"
#include "participant-agent/server/state/voter_table.h"

namespace assent::agent {

// A database operation.
enum class Verb {
  kConnect,
  kStart,
  kExecute,
  kPrepare,
  kCommit,
  kRollback,
  kRecover,
  kLookUp,
  kLockWaits,
  kProbe
};
inline constexpr size_t kVerbs = static_cast<size_t>(Verb::kProbe) + 1;

// The result of an operation, classified by the action an operator would take.
enum class AnswerClass {
  kDone,
  kReadOnly,   // Ended at prepare: it had no writes.
  kFailed,     // The statement's or the transaction's own fault.
  kConflict,   // Deadlock, serialization failure, lock time-out: retried by the service.
  kTransient,  // Connection lost, server down or busy: the agent retries.
  kRefused,    // An administrator must act.
  kHeuristic,  // Ended against the decision, provably.
  kHazard,     // Gone, with no evidence of its outcome.
};
inline constexpr size_t kAnswerClasses = static_cast<size_t>(AnswerClass::kHazard) + 1;

class ResourceMetrics {
 public:
  // Any thread.
  void Count(Verb verb, AnswerClass answer, std::chrono::nanoseconds took);

  // Sets why the resource is not served (empty if it is served). Driver thread only.
  void SetWhyNot(const std::string& why) EXCLUDES(mutex_);
  std::string WhyNot() const EXCLUDES(mutex_);

  metrics::Gauge open;          // Branches open, being prepared or being rolled back.
  metrics::Gauge prepared;      // Branches prepared or being finished.
  metrics::Gauge listed;        // Prepared branches that the database showed last.
  metrics::Gauge prepared_max;  // The server's limit; 0 if unknown.
  metrics::Gauge sessions_in_use;
  metrics::Gauge finishes_waiting;
  metrics::Counter missing;  // Committed branches that the database has lost.

 private:
  friend class AgentMetrics;
  struct OfVerb {
    std::array<metrics::Counter, kAnswerClasses> answers;
    metrics::Histogram seconds;
  };

  std::array<OfVerb, kVerbs> verbs_;
  metrics::Gauge served_;
  std::string told_;  // The driver thread's copy of why_not_.
  mutable Mutex mutex_;
  std::string why_not_ GUARDED_BY(mutex_);
};

class AgentMetrics {
 public:
  explicit AgentMetrics(size_t sessions_max) : sessions_max_(sessions_max) {}

  // Driver thread only. Add does nothing for a known resource.
  void Add(const std::string& resource) EXCLUDES(resources_mutex_);
  void Remove(const std::string& resource) EXCLUDES(resources_mutex_);
  ResourceMetrics& Of(const std::string& resource) { return *resources_.at(resource); }
  // The driver thread. Up: this coordinator has welcomed the agent, and the link holds.
  void SetLinkUp(const std::string& coordinator, bool up) EXCLUDES(mutex_);
  // Removes a coordinator that is no longer dialled from the metrics.
  void DropLink(const std::string& coordinator) EXCLUDES(mutex_);

  metrics::Gauge linked_to_leader;  // 0 or 1.
  // Copies the journal's counters. Driver thread only.
  void SetJournal(const Journal& journal);
  void SetVotes(const VoterTable& seats);

  // Adds everything to `page`. Any thread.
  void Expose(metrics::Page& page) const;
  // One sentence, or none if the agent is linked to a leader. Thread-safe.
  std::vector<std::string> WhyNotReady() const;
  // Adds a sentence for each resource that the agent does not serve.
  std::vector<std::string> WhyNotServing() const;

 private:
  void ExposeVerbs(metrics::Page& page) const;

  const size_t sessions_max_;
  mutable Mutex resources_mutex_;  // The driver thread reads resources_ without it.
  std::map<std::string, std::unique_ptr<ResourceMetrics>> resources_;
  mutable Mutex mutex_;
  std::map<std::string, bool> links_ GUARDED_BY(mutex_);
  metrics::Counter journal_forced_;
  metrics::Counter journal_wills_;
  metrics::Counter journal_dones_;
  metrics::Counter journal_forgets_;
  metrics::Gauge journal_remembered_;
  metrics::Gauge votes_;
  metrics::Counter ballots_;
  metrics::Counter ended_committed_;
  metrics::Counter ended_aborted_;
};

}  // namespace assent::agent
