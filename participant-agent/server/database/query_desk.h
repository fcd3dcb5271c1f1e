// Answers queries about what is committed, beside all work: each on a session and a thread of its
// own, since the database may take its time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/mutex.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class QueryDesk {
 public:
  static constexpr size_t kAtOnce = 4;
  static constexpr size_t kWaitingMax = 16;

  struct Query {
    CoordinatorLink* from = nullptr;
    uint64_t id = 0;
    std::string sql;
    std::chrono::milliseconds limit{0};  // For which the database may be silent.
    // Commits wait for it to begin: refused where it would have to wait for others.
    bool of_primary = false;
  };

  // `manager` and `driver` must outlive it.
  QueryDesk(adapters::ResourceManager& manager, EventInbox& driver)
      : manager_(manager), driver_(driver) {}
  ~QueryDesk();

  // QueryNews follows. Thread-safe.
  void Post(Query query) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);  // Cancels what runs.

 private:
  void Run() EXCLUDES(mutex_);
  void Answer(const Query& query) EXCLUDES(mutex_);
  void Tell(const Query& query, link::QueryTold told);
  void TellRows(const Query& query, adapters::ResultSet result, const std::string& time_zone);

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  Mutex mutex_;
  CondVar changed_;
  std::deque<Query> waiting_ GUARDED_BY(mutex_);
  size_t idle_ GUARDED_BY(mutex_) = 0;  // Threads that wait for a query.
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::set<std::shared_ptr<adapters::Snapshot>> asked_ GUARDED_BY(mutex_);
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);  // As many as were ever needed.
};

}  // namespace assent::agent
