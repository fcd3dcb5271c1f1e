#include "adapters/postgres/connection/cursor.h"

#include <algorithm>

#include "adapters/postgres/sql/values.h"

namespace assent::adapters::postgres {
namespace {

constexpr char kName[] = "assent_stream";

}  // namespace

size_t NextBatchRows(size_t rows, size_t row_bytes_max) {
  // Grow gradually: a few small rows must not lead to a very large batch.
  constexpr size_t kGrowth = 8;
  const size_t fit = kBatchBytes / std::max<size_t>(row_bytes_max, 1);
  return std::clamp<size_t>(std::min(fit, rows * kGrowth), 1, kBatchRowsMax);
}

Outcome<PgResult> Cursor::Open(const std::string& sql, const Parameters& parameters) {
  return connection_.RunOne(std::string("DECLARE ") + kName + " NO SCROLL CURSOR FOR " + sql,
                            parameters, [](const PgResult&) { return true; });
}

Outcome<PgResult> Cursor::Fetch() {
  auto answer = connection_.Run("FETCH " + std::to_string(batch_rows_) + " FROM " + kName);
  if (auto* rows = std::get_if<PgResult>(&answer)) {
    at_end_ = static_cast<size_t>(rows->rows()) < batch_rows_;
    size_t row_bytes_max = 0;
    for (int row = 0; row < rows->rows(); ++row) {
      row_bytes_max = std::max(row_bytes_max, BytesOf(*rows, row));
    }
    batch_rows_ = NextBatchRows(batch_rows_, row_bytes_max);
  }
  return answer;
}

Outcome<PgResult> Cursor::Close() { return connection_.Run(std::string("CLOSE ") + kName); }

}  // namespace assent::adapters::postgres
