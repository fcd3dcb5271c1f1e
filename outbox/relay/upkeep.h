// The periodic work on the tables of one resource: registering its destinations, measuring their
// backlogs, and pruning.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "outbox/relay/delivery.h"
#include "outbox/relay/leaders.h"

namespace assent::outbox {

// Not thread-safe.
class Upkeep {
 public:
  using Deliveries = std::vector<std::unique_ptr<Delivery>>;

  Upkeep(const Database& database, StoreHandle& store, Leaders& leaders,
         const Deliveries& deliveries, Milliseconds inbox_retention)
      : resource_(database.resource),
        store_(store),
        leaders_(leaders),
        deliveries_(deliveries),
        inbox_retention_(inbox_retention) {}

  // Both are called about once a second, if the database has that part. They return a problem for
  // the health report, whose text does not change while its cause remains.
  std::string TendOutbox(MonotonicTime now);
  std::string TendInbox(MonotonicTime now);

  // Empty once the destinations are registered, which allows publishing.
  std::string Register();
  void RegisterAgain() { registered_ = false; }
  void SurveySoon() { survey_at_ = {}; }

 private:
  std::string Survey();
  std::string ProblemOf(const Backlog& backlog) const;
  // Prunes for a bounded time, and schedules the next turn. Returns a problem.
  template <typename Prune>
  std::string PruneBatches(MonotonicTime* at, const Prune& prune);

  const std::string resource_;
  StoreHandle& store_;
  Leaders& leaders_;
  const Deliveries& deliveries_;
  const Milliseconds inbox_retention_;
  bool registered_ = false;
  MonotonicTime survey_at_{};
  MonotonicTime prune_outbox_at_{};
  MonotonicTime prune_inbox_at_{};
  std::string backlog_problem_;
  std::string outbox_problem_;
  std::string inbox_problem_;
};

}  // namespace assent::outbox
