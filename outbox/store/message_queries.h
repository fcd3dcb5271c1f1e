// The queries of Store that read messages. None takes a lock.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "outbox/store/sql_runner.h"
#include "outbox/store/store.h"

namespace assent::outbox {

// The condition that the row of the block `b` still exists. A block without its row has no effect.
inline constexpr std::string_view kBlockHasRow =
    "(SELECT r.id FROM #outbox r WHERE r.destination = b.destination AND r.seq = b.seq) = b.id";

class MessageQueries {
 public:
  explicit MessageQueries(SqlRunner& runner) : runner_(runner) {}

  Result<std::vector<Message>> Read(const std::string& destination, size_t limit, bool retries);
  Result<std::vector<Backlog>> Survey();
  Result<std::vector<Listed>> List(const std::string& destination, bool blocked, size_t limit);
  Result<std::optional<Listed>> Find(const std::string& destination, int64_t seq);

 private:
  // Sets the payloads of the messages at the positions `large`.
  Status FetchPayloads(const std::string& destination, const std::vector<size_t>& large,
                       std::vector<Message>& messages);
  Result<std::vector<std::string>> DestinationNames();
  Result<Backlog> BacklogOf(const std::string& destination);

  SqlRunner& runner_;
};

}  // namespace assent::outbox
