// The rows of one ExecuteStream, on their way from a session's thread to the client.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "adapters/resource_manager.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Thread-safe where nothing else is said.
class RowStream : public adapters::RowSink {
 public:
  // Before the first row: where large rows take their memory from.
  virtual void TakeFrom(ResultMemory& memory) = 0;

  // After the last row: the statement's later result sets. By the session's thread.
  virtual void MoreResults(std::vector<adapters::ResultSet> results) = 0;

  // Set: some row was not taken, so whoever reads the stream can't have what was asked for. By the
  // session's thread alone, as Columns and Row.
  virtual std::optional<Refusal> WhyStopped() = 0;

  // No rows are taken any more, and who waits in Row goes on. The reader hears of the end only by
  // End or Fail.
  virtual void Abandon() = 0;

  // One of them, once, when no more rows come: the rest of the rows and how it ended, or why the
  // call failed.
  virtual void End(uint64_t rows_affected, const std::optional<StatementError>& error) = 0;
  virtual void Fail(const CallError& error) = 0;
};

}  // namespace assent::agent
