// The queries of Store for operators. None takes a lock.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "outbox/store/sql_runner.h"
#include "outbox/store/store.h"

namespace assent::outbox {

class MessageQueries {
 public:
  explicit MessageQueries(SqlRunner& runner) : runner_(runner) {}

  Result<std::vector<Backlog>> Survey();
  Result<std::vector<Listed>> List(const std::string& destination, Listing listing, size_t limit);
  Result<std::optional<Listed>> Find(const std::string& destination, int64_t seq);
  // One batch. Dead letters are in their own queue.
  Result<std::vector<LaneRow>> Select(const std::string& destination, const Selection& selection);

 private:
  Result<std::vector<std::string>> DestinationNames();
  Result<Backlog> BacklogOf(const std::string& destination);
  // In `condition`, $1 is the destination.
  Result<std::vector<Listed>> ListQueue(const std::string& destination, const std::string& queue,
                                        const std::string& condition, size_t limit,
                                        bool payloads = false);
  Result<std::vector<LaneRow>> Rows(const std::string& sql, const Values& parameters);
  // Of the block `b`.
  std::string QueueOfBlock() const;
  std::string OfBlockedRow(std::string_view expression) const;

  SqlRunner& runner_;
};

}  // namespace assent::outbox
