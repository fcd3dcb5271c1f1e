// Runs queries on committed data, independently of branch work. Each has its own session and
// thread, since it may be slow.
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

class QueryPool {
 public:
  static constexpr size_t kAtOnce = 4;
  static constexpr size_t kWaitingMax = 16;

  struct Query {
    CoordinatorLink* from = nullptr;
    uint64_t id = 0;
    std::string sql;
    std::chrono::milliseconds limit{0};  // Timeout for a response from the database.
    // Commits are blocked until the query starts, so it is rejected rather than queued.
    bool of_primary = false;
  };

  // `manager` and `driver` must outlive it.
  QueryPool(adapters::ResourceManager& manager, EventInbox& driver)
      : manager_(manager), driver_(driver) {}
  ~QueryPool();

  // QueryNews follows. Thread-safe.
  void Post(Query query) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);  // Cancels running queries.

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
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);  // Grows to the peak demand.
};

}  // namespace assent::agent
