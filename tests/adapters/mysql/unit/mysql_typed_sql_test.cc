// Which placeholders get an expression that keeps their type in the binary log.
#include <gtest/gtest.h>

#include <string>

#include "adapters/mysql/sql/typed_sql.h"

namespace assent::adapters::mysql {
namespace {

// Type codes of the client protocol.
constexpr char kBoundDouble = 5;
constexpr char kBoundInteger = 8;

std::string WithDoubles(const std::string& sql, size_t count) {
  return TypedSql(sql, std::string(count, kBoundDouble));
}

TEST(MysqlTypedSql, ChangesOnlyPlaceholdersThatLoseTheirType) {
  EXPECT_EQ(TypedSql("/* ? */ update t SET `?` = '?', a = ?, b = ? -- ?",
                     std::string{kBoundInteger, kBoundDouble}),
            "/* ? */ update t SET `?` = '?', a = ?, b = (?*1e0) -- ?");
}

TEST(MysqlTypedSql, LeavesRowLimitsAndResultColumns) {
  EXPECT_EQ(WithDoubles("INSERT INTO t SELECT first, ? FROM u LIMIT ?, ? RETURNING ?", 4),
            "INSERT INTO t SELECT first, (?*1e0) FROM u LIMIT ?, ? RETURNING ?");
  EXPECT_EQ(WithDoubles("UPDATE t SET a = (SELECT b FROM u LIMIT 1, ?) + ?", 2),
            "UPDATE t SET a = (SELECT b FROM u LIMIT 1, ?) + (?*1e0)");
}

TEST(MysqlTypedSql, LeavesQueriesAndAmbiguousStatements) {
  for (const char* sql : {"SELECT ?", "CALL p(?)", R"(INSERT INTO t VALUES ('\', ?, '?'))",
                          "UPDATE t SET a = ? /*!999999 , b = ? */"}) {
    EXPECT_EQ(WithDoubles(sql, 1), sql);
  }
}

}  // namespace
}  // namespace assent::adapters::mysql
