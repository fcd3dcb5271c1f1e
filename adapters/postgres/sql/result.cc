#include "adapters/postgres/sql/result.h"

#include <libpq-fe.h>

#include "adapters/common/text.h"

namespace assent::adapters::postgres {

void PgResult::Free::operator()(pg_result* result) const { PQclear(result); }

int PgResult::rows() const { return PQntuples(result_.get()); }
int PgResult::columns() const { return PQnfields(result_.get()); }

bool PgResult::IsNull(int row, int column) const {
  return PQgetisnull(result_.get(), row, column) != 0;
}

std::string_view PgResult::Text(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column),
          static_cast<size_t>(PQgetlength(result_.get(), row, column))};
}

uint64_t PgResult::Number(int row, int column) const { return ToUnsigned(Text(row, column)); }

std::string PgResult::ColumnName(int column) const { return PQfname(result_.get(), column); }
uint32_t PgResult::ColumnType(int column) const { return PQftype(result_.get(), column); }

bool PgResult::is_end_of_pipeline() const {
  return PQresultStatus(result_.get()) == PGRES_PIPELINE_SYNC;
}

std::string_view PgResult::tag() const { return PQcmdStatus(result_.get()); }
uint64_t PgResult::affected_rows() const { return ToUnsigned(PQcmdTuples(result_.get())); }

}  // namespace assent::adapters::postgres
