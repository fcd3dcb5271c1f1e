// The rows of one ExecuteStream, on their way from a session's thread to the client.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "adapters/resource_manager.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Thread-safe unless noted otherwise.
class RowStream : public adapters::RowSink {
 public:
  // Sets the memory budget for large rows. Call before the first row.
  virtual void TakeFrom(ResultMemory& memory) = 0;

  // After the last row: the statement's later result sets. By the session's thread.
  virtual void MoreResults(std::vector<adapters::ResultSet> results) = 0;

  // Set if a row was rejected, which leaves the reader's result incomplete. Session thread only, as
  // are Columns and Row.
  virtual std::optional<Refusal> WhyStopped() = 0;

  // Rejects further rows and unblocks a waiting Row call. The reader is notified only by End or
  // Fail.
  virtual void Abandon() = 0;

  // Call exactly one of these after the last row, to send either the remaining rows and the
  // outcome, or the error.
  virtual void End(uint64_t rows_affected, const std::optional<StatementError>& error) = 0;
  virtual void Fail(const CallError& error) = 0;
};

}  // namespace assent::agent
