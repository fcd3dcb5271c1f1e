// The read replicas of one resource: tracks their lag, picks one, and logs changes in their use.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/common/replica.h"
#include "base/mutex.h"
#include "participant-agent/core/replica_choice.h"

namespace assent::agent {

struct NamedReplica {
  std::string address;  // As in the configuration.
  std::unique_ptr<adapters::Replica> adapter;
};

// One thread per replica, which also queries the primary, so none blocks another. Thread-safe.
class ReplicaSet {
 public:
  // Counts as one use of a replica during its lifetime. The set must outlive it.
  class Loan {
   public:
    Loan(ReplicaSet& set, size_t index) : set_(set), index_(index) {}
    ~Loan() { set_.Release(index_); }
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    size_t index() const { return index_; }
    adapters::Replica& replica() const { return *set_.replicas_[index_].adapter; }
    // Reports a failed session. The replica is skipped for a while.
    void Refused(const adapters::WorkError& error) const { set_.Refused(index_, error); }

   private:
    ReplicaSet& set_;
    const size_t index_;
  };

  ReplicaSet(std::string resource, std::vector<NamedReplica> replicas, Duration lag_max);
  // Waits for running queries: a few seconds at most, if a server hangs.
  ~ReplicaSet();

  size_t size() const { return replicas_.size(); }
  // Returns null if no replica is available.
  std::unique_ptr<Loan> Borrow() EXCLUDES(mutex_);
  // Advice for each unavailable replica. Sends no query.
  std::vector<adapters::Finding> Findings() EXCLUDES(mutex_);

 private:
  struct ReplicaStatus {
    std::optional<adapters::ReplicaProblem> looked;  // From the last check; nullopt if fresh.
    adapters::ReplicaProblem refusal;                // The last failure of a work session.
  };

  void Watch(size_t index) EXCLUDES(mutex_);
  // Returns nullopt if the replica could be compared with its primary.
  std::optional<adapters::ReplicaProblem> Look(size_t index) EXCLUDES(mutex_);
  // False: the set is being stopped.
  bool Wait(Duration pause) EXCLUDES(mutex_);
  std::optional<adapters::ReplicaProblem> WhyNoWork(size_t index) EXCLUDES(mutex_);
  void Tell(size_t index, const std::optional<adapters::ReplicaProblem>& why) const;
  void Release(size_t index) EXCLUDES(mutex_);
  void Refused(size_t index, const adapters::WorkError& error) EXCLUDES(mutex_);

  const std::string resource_;
  const std::vector<NamedReplica> replicas_;
  Mutex mutex_;
  CondVar stopped_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  ReplicaChoice choice_ GUARDED_BY(mutex_);
  std::vector<ReplicaStatus> news_ GUARDED_BY(mutex_);
  const Duration lag_max_;
  const Duration look_every_;
  std::vector<std::thread> threads_;
};

}  // namespace assent::agent
