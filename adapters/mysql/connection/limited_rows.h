// Buffers result sets, as long as their total stays within the limits of Execute.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

class LimitedRows final : public RowSink {
 public:
  // Each call begins a result set.
  bool Columns(std::vector<Column> columns) override;
  bool Row(std::vector<Value> values) override;

  // The exceeded limit and the remedy; empty if the result is within the limits.
  const std::string& too_large() const { return too_large_; }
  ResultSet Take() { return sets_.empty() ? ResultSet{} : std::move(sets_.front()); }
  std::vector<ResultSet> TakeAll() { return std::move(sets_); }

 private:
  bool Refuse(std::string why);

  std::vector<ResultSet> sets_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  size_t heading_bytes_ = 0;
  std::string too_large_;
};

}  // namespace assent::adapters::mysql
