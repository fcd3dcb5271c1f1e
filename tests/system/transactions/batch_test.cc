// Client::Batch on real databases.
#include <gmock/gmock.h>

#include <future>
#include <pqxx/pqxx>

#include "tests/system/system_fixture.h"

namespace assent::system_tests::batch {
namespace {

using client::BatchResult;
using test_support::kHangTimeout;
using testing::HasSubstr;

constexpr const char* kPg = Deployment::kPostgresResource;
constexpr const char* kMy = Deployment::kMariadbResource;

class BatchTest : public SystemTest {
 protected:
  static void SetUpTestSuite() { StartHouse({.three_phase = true}); }

  static BatchResult InsertAnd(const std::string& id, std::vector<client::BatchStatement> more,
                               const client::BatchOptions& options = {}) {
    more.insert(more.begin(), {{kMy, {"INSERT INTO kept VALUES (?)", {id}, false, 1}},
                               {kPg, {"INSERT INTO kept VALUES ($1)", {id}, false, 1}}});
    return Coordinators().Batch(more, options);
  }

  static int Copies(const std::string& id) {
    EXPECT_EQ(House().WaitNothingPrepared(kHangTimeout).value(), 0);
    return (InPostgres(id) ? 1 : 0) + (InMariadb(id) ? 1 : 0);
  }

  // Kills the server while MariaDB's branch is prepared, and PostgreSQL's waits for a lock.
  static BatchResult Interrupt(test_support::ServerProcess& server, const std::string& id,
                               const std::string& key) {
    pqxx::connection connection(House().postgres().Url());
    pqxx::work blocker(connection);
    blocker.exec("LOCK kept");
    auto result = std::async(std::launch::async, [&] {
      return InsertAnd(id, {}, {.client_key = key, .retry_for = kHangTimeout});
    });
    EXPECT_TRUE(test_support::WaitUntil(
        [&] { return !blocker.exec("SELECT FROM pg_locks WHERE NOT granted").empty(); }));
    server.Kill9();
    blocker.abort();
    EXPECT_TRUE(server.Start().ok());
    return result.get();
  }
};

TEST_F(BatchTest, ReturnsResultsInTheOrderOfTheStatements) {
  for (const auto protocol : {client::Protocol::kTwoPhase, client::Protocol::kThreePhase}) {
    const std::string id = "ordered" + std::to_string(static_cast<int>(protocol));
    const BatchResult result = InsertAnd(
        id, {{kPg, {"SELECT 1 AS a UNION SELECT 2", {}, false, 2}}, {kMy, {"SELECT 1 AS b", {}}}},
        {.protocol = protocol});
    ASSERT_TRUE(result.committed()) << result.ToString();
    ASSERT_EQ(result.results.size(), 4u);
    EXPECT_EQ(result.results[2].rows.size(), 2u);
    EXPECT_EQ(result.results[3].columns.at(0).name, "b");
    EXPECT_EQ(Copies(id), 2);
  }
}

TEST_F(BatchTest, TheParallelOptionNeedsNoWitnessTable) {
  const BatchResult result =
      InsertAnd("unwitnessed", {}, {.protocol = client::Protocol::kParallel});
  EXPECT_TRUE(result.committed()) << result.ToString();
  EXPECT_EQ(Copies("unwitnessed"), 2);
}

TEST_F(BatchTest, AFailureNamesItsStatementAndKeepsNothing) {
  const std::pair<client::BatchStatement, std::string> cases[] = {
      {{kPg, {"DELETE FROM kept WHERE id = 'none'", {}, false, 1}}, "expected 1 row(s), got 0"},
      {{kMy, {"SELECT 1", {}, false, 0}}, "expected 0 row(s), got 1"},
      {{kPg, {"SELECT 1 / 0", {}}}, "division by zero"},
      {{kPg, {"COMMIT", {}}}, "COMMIT"},
      {{kPg, {"SELECT repeat('x', 2000000)", {}}}, "select less"},
      {{kPg, {"SELECT repeat('x', 5000000)::int", {}}}, "invalid input"}};
  for (const auto& [statement, message] : cases) {
    const BatchResult result = InsertAnd("failed", {statement});
    ASSERT_TRUE(result.aborted()) << result.ToString();
    EXPECT_THAT(result.abort.message, HasSubstr(message));
    EXPECT_EQ(result.abort.resource, statement.resource);
    EXPECT_EQ(result.failed_statement, 2u);
    EXPECT_EQ(Copies("failed"), 0);
  }
}

TEST_F(BatchTest, RefusesBadInputWithTheValue) {
  EXPECT_THAT(InsertAnd("bad", {{"nowhere", {"SELECT 1", {}}}}).error.message(),
              HasSubstr("nowhere"));
  EXPECT_THAT(InsertAnd("bad", {{kPg, {"", {}}}}).error.message(), HasSubstr("no sql"));
  EXPECT_THAT(InsertAnd("bad", {99, {kPg, {"SELECT 1", {}}}}).error.message(), HasSubstr("100"));
  EXPECT_THAT(Coordinators().Batch({}).error.message(), HasSubstr("0 entries"));
  EXPECT_EQ(Copies("bad"), 0);
}

TEST_F(BatchTest, AKeyCommitsOnce) {
  const BatchResult first = InsertAnd("keyed", {}, {.client_key = "k"});
  const BatchResult again = InsertAnd("keyed-again", {}, {.client_key = "k"});
  EXPECT_TRUE(first.committed() && !first.already_committed);
  EXPECT_TRUE(again.committed() && again.already_committed);
  EXPECT_EQ(again.gtrid, first.gtrid);
  EXPECT_EQ(Copies("keyed-again"), 0);
}

TEST_F(BatchTest, EndsAtItsDeadline) {
  const BatchResult result =
      InsertAnd("late", {{kPg, {"SELECT pg_sleep(600)", {}}}},
                {.timeout = std::chrono::milliseconds(300), .retry_for = {}});
  EXPECT_TRUE(result.aborted()) << result.ToString();
  EXPECT_EQ(Copies("late"), 0);
}

TEST_F(BatchTest, IsRetriedAfterALostReplyOnlyWithAKey) {
  EXPECT_TRUE(Interrupt(House().postgres_agent(), "agent", "").committed());
  EXPECT_EQ(Copies("agent"), 2);
  EXPECT_TRUE(Interrupt(House().coordinator(), "unkeyed", "").unknown());
  EXPECT_EQ(Copies("unkeyed"), 0);
  EXPECT_TRUE(Interrupt(House().coordinator(), "retried", "r").committed());
  EXPECT_EQ(Copies("retried"), 2);
}

class WithoutQueries : public BatchTest {
 protected:
  static void SetUpTestSuite() { StartHouse({.mariadb_settings = {{"queries", "false"}}}); }
};

TEST_F(WithoutQueries, TheAgentRunsNoBatchEither) {
  EXPECT_THAT(InsertAnd("closed", {}).error.message(), HasSubstr("batches = \"on\""));
  EXPECT_EQ(Copies("closed"), 0);
}

}  // namespace
}  // namespace assent::system_tests::batch
