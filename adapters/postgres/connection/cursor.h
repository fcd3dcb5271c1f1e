// Reads the rows of one query in batches, through a server-side cursor.
#pragma once

#include <cstddef>
#include <string>

#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {

// The size of the next batch, given that the last had `rows` rows of at most `row_bytes_max` bytes
// each. The target is kBatchBytes, which a batch exceeds only to the extent that its rows are
// larger than the previous ones.
size_t NextBatchRows(size_t rows, size_t row_bytes_max);

inline constexpr size_t kFirstBatchRows = 8;
inline constexpr size_t kBatchRowsMax = 1024;
inline constexpr size_t kBatchBytes = 256 << 10;

// Use inside a transaction. A rollback to a point before Open closes it, as does the end of the
// transaction, so Close is not needed after a failure.
class Cursor {
 public:
  explicit Cursor(Connection& connection) : connection_(connection) {}

  // Fails without side effects for a statement that DECLARE CURSOR does not accept.
  Outcome<PgResult> Open(const std::string& sql, const Parameters& parameters);
  // The next batch, which is the last if at_end() is then true.
  Outcome<PgResult> Fetch();
  Outcome<PgResult> Close();

  bool at_end() const { return at_end_; }

 private:
  Connection& connection_;
  size_t batch_rows_ = kFirstBatchRows;
  bool at_end_ = false;
};

}  // namespace assent::adapters::postgres
