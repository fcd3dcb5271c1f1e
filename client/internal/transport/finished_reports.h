// The news that the application has committed branches by itself: it rides in the next call that
// goes to the coordinator anyway, or goes out alone when none comes, with whatever else is due
// then.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <google/protobuf/repeated_ptr_field.h>

#include "base/clock.h"
#include "base/mutex.h"

namespace assent::client::internal {

// Thread-safe. Without the report of a prepared branch, its agent confirms the commit after the
// coordinator's finish_grace.
class FinishedReports {
 public:
  using Gids = google::protobuf::RepeatedPtrField<std::string>;

  // A report that has waited so long goes out alone: well before finish_grace (2 s) has passed.
  static constexpr std::chrono::milliseconds kWaitMax{250};
  // Outlasts an election: only a report tells a new leader the outcome of a one-phase commit.
  static constexpr std::chrono::seconds kRetriedFor{30};
  // In one call; and in all, beyond which new ones are dropped.
  static constexpr int kPerCallMax = 256;
  static constexpr size_t kWaitingMax = 16'384;

  // Makes a call of its own for these gids, which may be none, and for what else is due; `last`:
  // for all of it. Answers whether more will be due later.
  using Send = std::function<bool(const Gids&, bool last)>;

  // `send` runs on a thread of this object, which starts with the first Add or SendLater, and in
  // the destructor. `clock` must outlive this object.
  FinishedReports(const Clock& clock, Send send) : clock_(clock), send_(std::move(send)) {}
  // Sends what is left.
  ~FinishedReports();
  FinishedReports(const FinishedReports&) = delete;
  FinishedReports& operator=(const FinishedReports&) = delete;

  void Add(std::string gid) EXCLUDES(mutex_);
  // Takes the oldest into a request that is about to go out.
  void Take(Gids* finished) EXCLUDES(mutex_);
  // That call failed: they are still to be reported. Reporting twice is harmless.
  void PutBack(const Gids& finished) EXCLUDES(mutex_);
  // A call of their own has failed. Each is queued again, for kRetriedFor from its first failure.
  void RetryLater(const Gids& finished) EXCLUDES(mutex_);
  // `send` is to be called within about kWaitMax, whether there are reports or not.
  void SendLater() EXCLUDES(mutex_);

 private:
  void AddOne(std::string gid) REQUIRES(mutex_);
  void WakeBy(MonotonicTime due) REQUIRES(mutex_);
  Gids TakeSome() REQUIRES(mutex_);
  void Run() EXCLUDES(mutex_);

  const Clock& clock_;
  const Send send_;
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::string> waiting_ GUARDED_BY(mutex_);
  MonotonicTime oldest_ GUARDED_BY(mutex_);  // When the oldest of them came.
  std::map<std::string, MonotonicTime> first_failure_ GUARDED_BY(mutex_);  // By gid.
  // When the thread looks again. Nothing: it waits for a first report.
  std::optional<MonotonicTime> due_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
