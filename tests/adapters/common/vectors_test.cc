// The error lookup and both adapters agree with the vectors of the clients.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "adapters/mysql/connection/errors.h"
#include "adapters/mysql/sql/screening.h"
#include "adapters/postgres/sql/classify.h"
#include "adapters/postgres/sql/statement.h"
#include "base/types/database_errors.h"
#include "tests/support/inputs/client_vectors.h"

namespace assent::adapters {
namespace {

using branch::CauseName;
using Names = std::set<std::string>;

TEST(SharedVectors, ErrorLookup) {
  for (const auto& vector : tests::ClientVectors("errors.json")) {
    const std::string code = vector.at("code"), message = vector.at("message");
    const auto* phase =
        std::ranges::find(database_errors::kPhases, vector.at("phase").get<std::string>(),
                          [](const auto& one) { return one.name; });
    ASSERT_NE(phase, std::end(database_errors::kPhases)) << vector;
    const Cause cause = database_errors::CauseOf(phase->value, code, message);
    EXPECT_EQ(CauseName(cause), vector.at("cause").get<std::string>()) << vector;
    EXPECT_EQ(database_errors::IsRetryable(cause), vector.at("retryable").get<bool>()) << vector;
    Names conditions;
    for (const auto& [name, condition] : database_errors::kConditions) {
      if (database_errors::Has(condition, phase->value, code, message)) conditions.emplace(name);
    }
    EXPECT_EQ(conditions, vector.at("conditions").get<Names>()) << vector;
  }
}

TEST(SharedVectors, PostgresCauses) {
  for (const auto& vector : tests::ClientVectors("errors.json")) {
    const std::string code = vector.at("code"), message = vector.at("message");
    const std::string phase = vector.at("phase"), cause = vector.at("cause");
    if (code.size() != 5) continue;
    if (phase == "STATEMENT") {
      EXPECT_EQ(CauseName(postgres::CauseOfStatement(code, message)), cause) << vector;
    } else if (phase == "PREPARE") {
      EXPECT_EQ(CauseName(postgres::CauseOfPrepare(code, message)), cause) << vector;
    }
  }
}

TEST(SharedVectors, MysqlCauses) {
  for (const auto& vector : tests::ClientVectors("errors.json")) {
    const std::string code = vector.at("code");
    const size_t slash = code.find('/');
    if (slash == std::string::npos || vector.at("phase") != "STATEMENT") continue;
    const mysql::SqlError error{.number = std::stoi(code),
                                .state = code.substr(slash + 1),
                                .message = vector.at("message")};
    const auto conditions = vector.at("conditions").get<Names>();
    std::string cause = vector.at("cause");
    if (cause == "STATEMENT_FAILED" && conditions.contains("SESSION_ENDED"))
      cause = "CONNECTION_LOST";
    EXPECT_EQ(CauseName(mysql::CauseOf(error)), cause) << vector;
  }
}

// An agent's connections accept one statement at a time, so the server rejects the other texts.
TEST(SharedVectors, TransactionControl) {
  for (const auto& vector : tests::ClientVectors("screening.json")) {
    if (vector.value("several_statements", false)) continue;
    const std::string sql = vector.at("sql");
    auto control = vector.at("control").get<Names>();
    control.erase("SAVEPOINT");
    control.erase("ROLLBACK_TO");
    const bool refused = vector.at("dialect") == "mysql" ? mysql::Screen(sql).has_value()
                                                         : !postgres::WhyRefused(sql).empty();
    EXPECT_EQ(refused, !control.empty() || vector.value("agent_refuses", false)) << vector;
  }
}

TEST(SharedVectors, UntrackedReads) {
  for (const auto& vector : tests::ClientVectors("screening.json")) {
    const std::string sql = vector.at("sql");
    const bool refused = vector.at("dialect") == "mysql"
                             ? mysql::ScreenFullText(sql).has_value()
                             : !postgres::WhyNotSerializable(sql).empty();
    EXPECT_EQ(refused, vector.at("untracked").get<bool>()) << vector;
  }
}

}  // namespace
}  // namespace assent::adapters
