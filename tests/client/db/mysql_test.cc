// assent::mysqlcppconn.
#include <future>

#include "tests/client/db/fixture.h"

namespace assent::client {
namespace {

using testing::HasSubstr;

TEST_F(DriversTest, MysqlSwallowedErrorsPreventTheCommit) {
  const std::function<void()> faults[] = {
      [&] { Send(*my_, Insert("a")); },
      [&] { Send(*my_, "INSERT INTO nowhere VALUES (1)"); },
      [&] { Send(*my_, "/* x */ COMMIT"); },
      [&] { Send(*my_, "TRUNCATE kept"); },
      [&] { std::unique_ptr<sql::PreparedStatement>(my_->prepareStatement("DO ?"))->setInt(2, 0); },
      [&] { my_->commit(); },
      [&] { my_->rollback(); },
      [&] { my_->setTransactionIsolation(sql::TRANSACTION_SERIALIZABLE); },
      [&] { Send(*mariadb_, Insert("a")); }};
  for (const auto& fault : faults) {
    SCOPED_TRACE(&fault - faults);
    Transaction transaction = BeginWithRows();
    EXPECT_THROW(fault(), sql::SQLException);
    Send(*mariadb_, Insert("b"));
    ASSERT_THAT(transaction.Commit(), IsAborted());
  }
  EXPECT_THAT(BeginWithRows().Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "a|a");
}

// The driver ignores the server's refusal, so neither call throws.
TEST_F(DriversTest, MysqlRawCommitAndRollbackPreventTheCommit) {
  for (const bool autocommit : {true, false}) {
    for (const bool commit : {true, false}) {
      Transaction transaction = BeginWithRows();
      mariadb_->setAutoCommit(autocommit);
      commit ? mariadb_->commit() : mariadb_->rollback();
      Send(*mariadb_, Insert("b"));
      EXPECT_THAT(transaction.Commit(), IsAborted());
    }
  }
  EXPECT_THAT(BeginWithRows().Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "a|a");
}

TEST_F(DriversTest, MysqlLastRawErrorCountsOnlyInItsOwnBranch) {
  Transaction transaction = BeginWithRows();
  EXPECT_THROW(Send(*mariadb_, "NONSENSE"), sql::SQLException);
  EXPECT_EQ(transaction.Commit().abort.database_code, "1064");
  EXPECT_THAT(client_.Begin(Both())->Commit(), IsCommitted());
}

TEST_F(DriversTest, MysqlSavepointUndoesOnlyLaterErrors) {
  for (const bool failed_before : {true, false}) {
    Transaction transaction = BeginWithRows();
    if (failed_before) {
      EXPECT_THROW(Send(*mariadb_, Insert("a")), sql::SQLException);
    }
    const std::unique_ptr<sql::Savepoint> savepoint(my_->setSavepoint("it's `odd`"));
    EXPECT_THROW(Send(*my_, Insert("a")), sql::SQLException);
    my_->rollback(savepoint.get());
    EXPECT_EQ(transaction.Commit().committed(), !failed_before);
  }
}

TEST_F(DriversTest, MysqlLocalTransactionBecomesASavepoint) {
  Transaction unended = BeginWithRows();
  my_->setAutoCommit(false);
  Send(*my_, Insert("b"));
  EXPECT_THAT(unended.Commit(), IsAborted());

  Transaction transaction = BeginWithRows();
  my_->setAutoCommit(false);
  Send(*my_, Insert("b"));
  my_->commit();
  Send(*my_, Insert("c"));
  EXPECT_THROW(Send(*my_, Insert("c")), sql::SQLException);
  my_->rollback();
  my_->setAutoCommit(true);
  EXPECT_EQ(Kept(), "|");
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "a|ab");
}

TEST_F(DriversTest, MysqlLateStatementFailsWithoutHarmingTheNextUser) {
  const std::unique_ptr<sql::PreparedStatement> cached(my_->prepareStatement(Insert("b")));
  Transaction first = BeginWithRows();
  const std::unique_ptr<sql::PreparedStatement> late(my_->prepareStatement(Insert("late")));
  EXPECT_THAT(first.Rollback(), IsAborted());
  EXPECT_THROW(cached->execute(), sql::SQLException);
  Transaction second = BeginWithRows();
  EXPECT_THROW(late->execute(), sql::SQLException);
  cached->execute();
  EXPECT_THAT(second.Commit(), IsCommitted());
  Send(*mariadb_, Insert("c"));
  EXPECT_EQ(Kept(), "a|abc");
}

TEST_F(DriversTest, MysqlRunningStatementPreventsTheCommit) {
  const auto blocker = ConnectMariadb();
  Send(*blocker, "DO GET_LOCK('gate', 0)");
  Transaction transaction = BeginWithRows();
  const auto running =
      std::async(std::launch::async, [&] { Send(*my_, "DO GET_LOCK('gate', 600)"); });
  EXPECT_TRUE(test_support::WaitUntil([] {
    return !House()
                .mariadb()
                .Query("SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'")
                ->empty();
  }));
  auto result = std::async(std::launch::async, [&] { return transaction.Commit(); });
  EXPECT_TRUE(test_support::WaitUntil([&] { return transaction.failure().has_value(); }));
  Send(*blocker, "DO RELEASE_LOCK('gate')");
  EXPECT_EQ(result.get().abort.branch_cause, BranchCause::kStatementRunning);
  EXPECT_EQ(Kept(), "|");
}

TEST_F(DriversTest, MysqlRefusesABusyConnection) {
  mariadb_->setAutoCommit(false);
  Send(*mariadb_, Insert("b"));
  EXPECT_THAT(client_.Begin(Both()).status().message(), HasSubstr("already in a transaction"));
  mariadb_->commit();
  EXPECT_EQ(Kept(), "|b");
}

TEST_F(DriversTest, MysqlKeepsSessionCharacteristics) {
  mariadb_->setTransactionIsolation(sql::TRANSACTION_SERIALIZABLE);
  Send(*mariadb_, Insert("a"));
  Send(*mariadb_, "SET TRANSACTION READ ONLY");
  Transaction transaction = client_.Begin(Both()).value();
  Send(*my_, "SELECT id INTO @id FROM kept");
  EXPECT_FALSE(House().mariadb().Query("SELECT * FROM kept FOR UPDATE NOWAIT").ok());
  EXPECT_THROW(Send(*my_, Insert("b")), sql::SQLException);
  EXPECT_EQ(transaction.Commit().abort.branch_cause, BranchCause::kReadOnlyViolation);
}

TEST_F(DriversTest, MysqlLostConnectionRunsNothingMoreAndIsClosed) {
  for (const bool reconnect : {false, true}) {
    const auto connection = ConnectMariadb(reconnect);
    const MysqlSession session(*connection);
    Transaction transaction = client_.Begin({.branches = {{"bank_my", session}}}).value();
    const std::unique_ptr<sql::Statement> plain(session->createStatement());
    const std::unique_ptr<sql::PreparedStatement> prepared(session->prepareStatement(Insert("b")));
    Send(*mariadb_, "KILL " + std::to_string(session.connection_id()));
    for (int i = 0; i < 3; ++i) {
      EXPECT_THROW(plain->execute(Insert("a")), sql::SQLException);
      EXPECT_THROW(prepared->execute(), sql::SQLException);
    }
    const CommitResult result = transaction.Commit();
    EXPECT_TRUE(reconnect ? result.atomicity_violated : result.abort.retryable())
        << result.ToString();
    EXPECT_TRUE(connection->isClosed());
    EXPECT_FALSE(client_.Begin({.branches = {{"bank_my", session}}}).ok());
    EXPECT_EQ(Kept(), "|");
  }
}

TEST_F(DriversTest, MysqlReconnectIsReportedAsAViolation) {
  for (const bool plain : {false, true}) {
    const auto connection = ConnectMariadb();
    AppSession session = MysqlSession(*connection);
    if (plain)
      session = AppSession(session.connection_id(),
                           [&](const std::string& text) { Send(*connection, text); });
    Transaction transaction = client_.Begin({.branches = {{"bank_my", session}}}).value();
    EXPECT_THROW(Send(*connection, "KILL CONNECTION_ID()"), sql::SQLException);
    ASSERT_TRUE(test_support::WaitUntil([&] { return connection->reconnect(); }));
    EXPECT_THAT(transaction.Commit(), IsViolated());
  }
}

TEST_F(DriversTest, DeadlockAcrossDatabasesIsRetried) {
  ASSERT_THAT(BeginWithRows().Commit(), IsCommitted());
  std::atomic<int> holding = 0;
  const auto work = [&](bool postgres_first) {
    pqxx::connection postgres(House().postgres().Url());
    const auto mariadb = ConnectMariadb();
    const PqxxSession pg(postgres);
    const MysqlSession my(*mariadb);
    const std::string update = "UPDATE kept SET id = concat(id, 'x')";
    return client_.Run(
        {.branches = {{"bank_pg", pg}, {"bank_my", my}}},
        [&](Transaction&) {
          postgres_first ? void(pg->exec(update)) : Send(*my, update);
          ++holding;
          EXPECT_TRUE(test_support::WaitUntil([&] { return holding >= 2; }));
          postgres_first ? Send(*my, update) : void(pg->exec(update));
          return Ok();
        },
        test_support::kHangTimeout);
  };
  auto other = std::async(std::launch::async, work, true);
  EXPECT_THAT(work(false), IsCommitted());
  EXPECT_THAT(other.get(), IsCommitted());
  EXPECT_GE(holding, 3);
  EXPECT_EQ(Kept(), "axx|axx");
}

}  // namespace
}  // namespace assent::client
