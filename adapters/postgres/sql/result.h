// One result of libpq, freed with its object.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct pg_result;  // libpq's PGresult.

namespace assent::adapters::postgres {

// Rows and columns count from 0. Texts are the server's own, valid for the life of the object, and
// end in a NUL byte; NULL is the empty one.
class PgResult {
 public:
  explicit PgResult(pg_result* result) : result_(result) {}

  int rows() const;
  int columns() const;
  bool IsNull(int row, int column) const;
  std::string_view Text(int row, int column) const;
  bool IsTrue(int row, int column) const { return Text(row, column) == "t"; }
  uint64_t Number(int row, int column) const;  // 0 if it is not a number.

  std::string ColumnName(int column) const;
  uint32_t ColumnType(int column) const;  // Its OID.

  // The marker that follows the last result of a pipeline.
  bool is_end_of_pipeline() const;

  // The command tag, such as "INSERT 0 1" or "PREPARE TRANSACTION".
  std::string_view tag() const;
  uint64_t affected_rows() const;  // The number in the tag.

 private:
  struct Free {
    void operator()(pg_result* result) const;
  };
  std::unique_ptr<pg_result, Free> result_;
};

}  // namespace assent::adapters::postgres
