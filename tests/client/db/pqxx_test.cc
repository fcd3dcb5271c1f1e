// assent::pqxx, and a plain AppSession on PostgreSQL.
#include "tests/client/db/fixture.h"

namespace assent::client {
namespace {

using testing::HasSubstr;

TEST_F(DriversTest, PqxxCommitsAndReturnsACleanConnection) {
  Transaction transaction = BeginWithRows();
  pqxx::dbtransaction& work = *pg_;
  Send(postgres_, Insert("b"));
  EXPECT_EQ(Kept(), "|");
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_THROW(work.exec(Insert("late")), pqxx::usage_error);
  EXPECT_THROW(pg_->exec(Insert("late")), pqxx::usage_error);
  Send(postgres_, Insert("c"));
  const Transaction next = client_.Begin(Both()).value();
  EXPECT_THROW(work.exec(Insert("late")), pqxx::usage_error);
  EXPECT_EQ(Kept(), "abc|a");
}

TEST_F(DriversTest, PqxxKeepsSessionCharacteristics) {
  Send(postgres_,
       "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY, "
       "DEFERRABLE");
  Transaction transaction = client_.Begin(Both()).value();
  EXPECT_EQ(Send(postgres_, "SHOW transaction_isolation"), "serializable");
  EXPECT_EQ(Send(postgres_, "SHOW transaction_deferrable"), "on");
  EXPECT_THAT(transaction.Lock("name").status().message(), HasSubstr("take the lock first"));
  EXPECT_THROW(pg_->exec(Insert("a")), pqxx::sql_error);
  EXPECT_THAT(transaction.Commit(), IsAborted());
  EXPECT_EQ(Send(postgres_, "SHOW transaction_read_only"), "on");
}

TEST_F(DriversTest, PostgresBranchesAreTaggedUntilTheyEnd) {
  const std::string tagged =
      "SELECT concat(count(*), current_setting('idle_in_transaction_session_timeout') <> '0') FROM "
      "pg_locks WHERE pid = pg_backend_pid() AND relation = 'pg_transform'::regclass";
  const AppSession plain(static_cast<uint64_t>(postgres_.backendpid()),
                         [&](const std::string& sql) { Send(postgres_, sql); });
  for (const BeginOptions& options : {Both(), BeginOptions{.branches = {{"bank_pg", plain}}}}) {
    Transaction transaction = client_.Begin(options).value();
    EXPECT_EQ(Send(postgres_, tagged), "1t");
    EXPECT_THAT(transaction.Commit(), IsCommitted());
    EXPECT_EQ(Send(postgres_, tagged), "0f");
  }
}

TEST_F(DriversTest, LearnedAgentsServeBothDatabases) {
  const Agent agents = client_.Agents().value();
  Transaction transaction = client_.Begin().value();
  for (const char* resource : {"bank_pg", "bank_my"}) {
    const auto branch = transaction.Open(agents, resource, {.statements = {{.sql = Insert("a")}}});
    ASSERT_TRUE(branch.ok()) << branch.status().ToString();
  }
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "a|a");
}

TEST_F(DriversTest, PqxxRefusesABusyConnection) {
  pqxx::work local(postgres_);
  local.exec(Insert("b"));
  EXPECT_THAT(client_.Begin(Both()).status().message(), HasSubstr("already in a transaction"));
  local.commit();
  Transaction transaction = BeginWithRows();
  EXPECT_THAT(client_.Begin({.branches = {{"bank_pg", PqxxSession(postgres_)}}}).status().message(),
              HasSubstr("already enlisted"));
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "ab|a");
}

TEST_F(DriversTest, PqxxLocalEndKeepsNothing) {
  for (const char* end : {"COMMIT", "/* x */ END", "SELECT 1; COMMIT AND CHAIN", "ROLLBACK",
                          "ABORT; BEGIN", "PREPARE TRANSACTION 'x'"}) {
    Transaction transaction = BeginWithRows();
    EXPECT_THROW((pg_->exec(end), pg_->exec(Insert("b"))), pqxx::sql_error) << end;
    EXPECT_THROW(pg_->exec(Insert("c")), pqxx::sql_error) << end;
    EXPECT_FALSE(transaction.Commit().committed()) << end;
    EXPECT_EQ(Kept(), "|") << end;
  }
  EXPECT_THAT(BeginWithRows().Commit(), IsCommitted());
}

TEST_F(DriversTest, PqxxWorkOnTheRawConnectionKeepsNothing) {
  Transaction transaction = BeginWithRows();
  const auto save = [&] {
    pqxx::work local(postgres_);
    local.exec(Insert("b"));
    local.commit();
  };
  EXPECT_THAT(save, testing::ThrowsMessage<pqxx::sql_error>(
                        HasSubstr("COMMIT is not allowed in an Assent transaction")));
  EXPECT_THROW(save(), pqxx::sql_error);
  EXPECT_THAT(transaction.Commit(), IsViolated());
  EXPECT_EQ(Kept(), "|");
}

TEST_F(DriversTest, PqxxSwallowedErrorsPreventTheCommit) {
  const std::function<void()> faults[] = {
      [&] { EXPECT_THROW(pg_->commit(), pqxx::usage_error); }, [&] { pg_->abort(); },
      [&] { EXPECT_THROW(pg_->exec(Insert("a")), pqxx::unique_violation); }};
  for (const auto& fault : faults) {
    Transaction transaction = BeginWithRows();
    fault();
    EXPECT_THAT(transaction.Commit(), IsAborted());
  }
  EXPECT_EQ(Kept(), "|");
}

TEST_F(DriversTest, PqxxSubtransactionUndoesAnError) {
  Transaction transaction = BeginWithRows();
  EXPECT_THROW(pqxx::subtransaction(*pg_, "first").exec(Insert("a")), pqxx::unique_violation);
  {
    pqxx::subtransaction nested(*pg_, "second");
    nested.exec(Insert("b"));
    nested.commit();
  }
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_EQ(Kept(), "ab|a");
}

TEST_F(DriversTest, PqxxOpenPipelinePreventsTheCommit) {
  Transaction transaction = BeginWithRows();
  pqxx::pipeline pipeline(*pg_);
  pipeline.retain(10);
  pipeline.insert(Insert("b"));
  EXPECT_THAT(transaction.Commit(), IsAborted());
}

TEST_F(DriversTest, PqxxLostConnectionIsReplacedAndNeverReconnects) {
  std::optional<pqxx::connection> spare;
  PqxxSession session = pg_;
  const RunResult result = client_.RunWith(
      [&] {
        if (!postgres_.is_open()) session = PqxxSession(spare.emplace(House().postgres().Url()));
        return BeginOptions{.branches = {{"bank_pg", session}}};
      },
      [&](Transaction&) {
        if (!spare) {
          EXPECT_ANY_THROW(session->exec("SELECT pg_terminate_backend(pg_backend_pid())"));
          for (int i = 0; i < 3; ++i) EXPECT_ANY_THROW(Send(postgres_, Insert("b")));
        }
        session->exec(Insert("a"));
        return Ok();
      });
  EXPECT_THAT(result, IsCommitted());
  EXPECT_EQ(Kept(), "a|");
}

TEST_F(DriversTest, PqxxWrappedSerializationFailureIsRetried) {
  Send(postgres_, Insert("a"));
  const PqxxSession session(postgres_,
                            {Isolation::kSerializable, "LOCK TABLE kept IN ROW SHARE MODE"});
  const RunResult result = client_.Run({.branches = {{"bank_pg", session}}}, [&](Transaction&) {
    EXPECT_FALSE(House().postgres().Execute("BEGIN; LOCK TABLE kept NOWAIT").ok());
    EXPECT_TRUE(House().postgres().Execute("UPDATE kept SET id = 'b' WHERE id = 'a'").ok());
    try {
      session->exec("UPDATE kept SET id = id || 'c'");
    } catch (const std::exception&) {
      std::throw_with_nested(std::runtime_error("save failed"));
    }
    return Ok();
  });
  EXPECT_EQ(result.attempts, 2) << result.ToString();
  EXPECT_EQ(Kept(), "bc|");
}

TEST_F(DriversTest, PlainSessionReportsAReplacedTransaction) {
  const auto send = [&](const std::string& text) { return Send(postgres_, text); };
  const auto quoting = [&](const std::string& text) -> Result<std::string> {
    try {
      return send(text);
    } catch (const std::exception& error) {
      return Aborted(text + ": " + error.what());
    }
  };
  std::string started;
  const uint64_t id = pg_.connection_id();
  const std::function<AppSession()> kinds[] = {
      [&] { return AppSession(id, send); },
      [&] {
        return AppSession(id, [&](const std::string& text) { return quoting(text).status(); });
      },
      [&] {
        return AppSession(
            id, [&](const std::string& text) { started = text; }, [&] { return quoting(started); });
      }};
  for (const auto& make : kinds) {
    const auto run = [&](const char* work, bool commit) {
      Transaction transaction = client_.Begin({.branches = {{"bank_pg", make()}}}).value();
      (void)quoting(work);
      return commit ? transaction.Commit() : transaction.Rollback();
    };
    for (const bool commit : {true, false}) {
      for (const char* work : {"COMMIT", "ROLLBACK; BEGIN", "COMMIT; BEGIN; SELECT 1 / 0"}) {
        EXPECT_THAT(run(work, commit), IsViolated()) << work;
      }
      EXPECT_THAT(run("SELECT 1 / 0", commit), IsAborted());
    }
    EXPECT_THAT(run("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", true), IsCommitted());
  }
}

}  // namespace
}  // namespace assent::client
