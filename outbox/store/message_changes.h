// The statements of Store that delete, block and move messages.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "outbox/store/sql_runner.h"

namespace assent::outbox {

class MessageChanges {
 public:
  explicit MessageChanges(SqlRunner& runner) : runner_(runner) {}

  // `queue` is a main queue, which includes its parked rows here, or that of dead letters.
  Result<int64_t> Delete(const std::string& queue, const std::vector<LaneRow>& rows);
  Status AddBlocks(const std::string& destination, const std::vector<Block>& blocks);
  // Lets the blocks that these rows have caused expire now.
  Status EndBlocks(const std::string& destination, const std::vector<LaneRow>& rows);
  Status MakeDeadLetter(const std::string& destination, const Block& block);
  Result<int64_t> Replay(const std::string& destination, const std::vector<LaneRow>& rows);

 private:
  Status InsertBlocks(const std::string& destination, const std::vector<const Block*>& blocks,
                      bool upgraded);

  SqlRunner& runner_;
};

}  // namespace assent::outbox
