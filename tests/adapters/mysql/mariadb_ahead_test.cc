// Announced work that has recurred is sent to MariaDB in one exchange. The results must equal those
// of step-by-step execution.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <limits>

#include "adapters/mysql/branch/routines.h"
#include "tests/adapters/mysql/mysql_fixture.h"
#include "tests/adapters/mysql/mysql_relay.h"

namespace assent::adapters {
namespace {

using mysql::Routines;
using test_support::Rows;
using testing::ElementsAre;
using testing::HasSubstr;
using Work = std::vector<Statement>;

// The results of a branch, as an agent sees them.
struct Heard {
  Gid gid;
  std::vector<uint64_t> rows_affected;
  WorkError error;  // For the following statement.
  PrepareAnswer vote;
  bool prepared_by_start = false;
};

class MariadbAhead : public MysqlTest {
 protected:
  void SetUp() override {
    MysqlTest::SetUp();
    if (!IsSkipped()) session_ = OpenWork(resource());
  }
  void TearDown() override {
    session_.reset();
    // Other tests would assume that they wrote it.
    if (!IsSkipped()) Make("DROP TABLE IF EXISTS audit_$");
    MysqlTest::TearDown();
  }

  // "$" stands for the name of this test's table.
  std::string Named(std::string sql) const {
    for (size_t at = sql.find('$'); at != std::string::npos; at = sql.find('$', at)) {
      sql.replace(at, 1, table_);
    }
    return sql;
  }
  void Make(const std::string& sql) {
    const Status made = server().Execute(Named(sql));
    ASSERT_TRUE(made.ok()) << made.ToString();
  }
  Rows Ask(const std::string& sql) { return *server().Query(Named(sql)); }
  int64_t Counter(const std::string& name) {
    return std::stoll(Ask("SHOW GLOBAL STATUS LIKE '" + name + "'").at(0).at(1));
  }

  // Adds to the row `id` and inserts the row `fresh`.
  Work Transfer(int64_t fresh, int64_t id = 1) const {
    return {{.sql = Named("UPDATE $ SET n = n + ? WHERE id = ?"), .parameters = {int64_t{1}, id}},
            {.sql = Named("INSERT INTO $ VALUES (?, 0)"), .parameters = {fresh}}};
  }

  // Begins a branch and runs its statements, up to the first that fails.
  Heard Begin(const Work& work, bool prepare = true, const StartOptions& options = {}) {
    session_->Announce(work, prepare);
    Heard heard{.gid = MustStart(*session_, FreshGid(), options)};
    heard.prepared_by_start = PreparedCount() > 0;
    for (const Statement& statement : work) {
      auto answer = session_->Execute(statement.sql, statement.parameters, statement.keep_on_error);
      if (auto* error = std::get_if<WorkError>(&answer)) {
        heard.error = std::move(*error);
        break;
      }
      heard.rows_affected.push_back(std::get<ResultSet>(answer).rows_affected);
    }
    return heard;
  }
  Heard Finish(Heard heard) {
    heard.vote = session_->Prepare();
    if (heard.vote.vote == Vote::kYes) {
      EXPECT_EQ(End(*session_, Decision::kCommit, heard.gid, heard.vote.evidence).finish,
                Finish::kDone);
    }
    EXPECT_EQ(PreparedCount(), 0u);
    return heard;
  }
  Heard Commit(const Work& work, const StartOptions& options = {}) {
    return Finish(Begin(work, true, options));
  }
  // Repeats the work until the session will combine it the next time. Changes no data.
  void Accustom(const Work& work, bool prepare = true) {
    for (int i = 0; i < Routines::kTimes; ++i) {
      Begin(work, prepare);
      ASSERT_TRUE(session_->Rollback());
    }
  }

  // Another session holds the row 1 until it is destroyed.
  std::unique_ptr<WorkSession> HoldRow() {
    auto holder = OpenWork(resource());
    MustStart(*holder, FreshGid());
    MustExecute(*holder, Increment());
    return holder;
  }
  // Inserts the row `fresh`, and then updates row 1.
  Work Reversed(int64_t fresh) const {
    const Work work = Transfer(fresh);
    return {work[1], work[0]};
  }
  bool SomebodyUpdates() {
    return test_support::WaitUntil([&] {
      return !Ask("SELECT 1 FROM information_schema.processlist WHERE info LIKE 'UPDATE $ %' "
                  "AND state = 'Updating'")
                  .empty();
    });
  }

  std::unique_ptr<WorkSession> session_;
};
INSTANTIATE_TEST_SUITE_P(Servers, MariadbAhead, ::testing::ValuesIn(ServersUnderTest()), NameOf);

TEST_P(MariadbAhead, RecurringWorkIsPreparedWithStart) {
  const int64_t renewed = Counter("Com_admin_commands");
  for (int64_t time = 1; time <= 6; ++time) {
    const Heard heard = Commit(Transfer(100 + time, time == 5 ? 999 : 1));
    EXPECT_EQ(heard.prepared_by_start, time > Routines::kTimes) << time;
    EXPECT_THAT(heard.rows_affected, ElementsAre(time == 5 ? 0 : 1, 1));
    ASSERT_EQ(heard.vote.vote, Vote::kYes) << Describe(heard.vote);
    EXPECT_THAT(heard.vote.evidence, HasSubstr(" conn="));
  }
  EXPECT_EQ(N(), "5");
  EXPECT_EQ(Ask("SELECT COUNT(*) FROM $ WHERE id > 100"), Rows{{"6"}});
  EXPECT_EQ(Counter("Com_admin_commands"), renewed) << "a routine leaves its session clean";
}

TEST_P(MariadbAhead, AProofOfTheCommitNeedsNoSessionReset) {
  TakeProofRows();
  const int64_t renewed = Counter("Com_admin_commands");
  for (int64_t time = 1; time <= 6; ++time) {
    const Heard heard = Commit(Transfer(100 + time));
    EXPECT_EQ(heard.prepared_by_start, time > Routines::kTimes) << time;
    EXPECT_EQ(Ask("SELECT COUNT(*) FROM assent_names WHERE gid = '" + ToString(heard.gid) + "'"),
              Rows{{"1"}});
  }
  EXPECT_EQ(Commit({}).vote.vote, Vote::kYes);
  EXPECT_TRUE(Commit(Transfer(200)).prepared_by_start);
  EXPECT_EQ(Counter("Com_admin_commands"), renewed);
}

TEST_P(MariadbAhead, AProofOfTheCommitHidesNoChangeOfTheSession) {
  TakeProofRows();
  Make(
      "CREATE TRIGGER meddles_$ BEFORE INSERT ON $ FOR EACH ROW "
      "IF NEW.id = 200 THEN SET SESSION sql_select_limit = 7; END IF");
  Make(
      "CREATE FUNCTION meddle_$() RETURNS INT DETERMINISTIC "
      "BEGIN SET SESSION sql_select_limit = 7; RETURN 1; END");
  const auto next_branch_is_clean = [this] {
    MustStart(*session_, FreshGid());
    const ResultSet clean = MustExecute(*session_, "SELECT @@sql_select_limit <> 7");
    return session_->Rollback() && clean.rows.at(0).at(0) == Value(int64_t{1});
  };
  Accustom(Transfer(100));
  ASSERT_TRUE(Commit(Transfer(100)).prepared_by_start);
  ASSERT_TRUE(Commit(Transfer(200)).prepared_by_start);
  EXPECT_TRUE(next_branch_is_clean());

  // The server reports the changes of a query or a failed statement only with a later statement.
  for (const char* sql : {"SELECT meddle_$()", "INSERT INTO $ VALUES (meddle_$(), 0)"}) {
    Commit({{.sql = Increment()}});
    const Heard heard = Commit({{.sql = Increment()}, {.sql = Named(sql), .keep_on_error = true}});
    EXPECT_EQ(heard.vote.vote, Vote::kYes) << Describe(heard.vote);
    EXPECT_TRUE(next_branch_is_clean()) << sql;
  }
}

TEST_P(MariadbAhead, TheVoteNamesThePrepareInTheBinaryLog) {
  Accustom(Transfer(100));
  for (const int64_t fresh : {100, 101}) {
    Heard heard = Begin(Transfer(fresh));
    ASSERT_TRUE(heard.prepared_by_start);
    const std::string position = Ask("SELECT @@gtid_binlog_pos").at(0).at(0);
    const Evidence evidence = Finish(std::move(heard)).vote.evidence + " ";
    EXPECT_EQ(evidence.find(" gtid=" + position + " ") != std::string::npos, GetParam().log_bin)
        << evidence;
  }
}

TEST_P(MariadbAhead, AFailureIsTheSameAndStopsTheRest) {
  Make("CREATE TABLE calls_$ (n INT)");
  Work work = Transfer(1);  // That row exists.
  work.push_back({.sql = Named("INSERT INTO calls_$ VALUES (GET_LOCK('$', 0))")});
  const Heard by_steps = Commit(work);
  ASSERT_EQ(by_steps.error.code, "1062/23000");
  Work good = work;
  good[1].parameters = {int64_t{100}};
  Accustom(good);
  const int64_t compounds = Counter("Com_resignal");
  const Heard ahead = Begin(work);
  EXPECT_EQ(Counter("Com_resignal"), compounds + 1) << "it did not go ahead";
  EXPECT_FALSE(ahead.prepared_by_start);
  EXPECT_EQ(ahead.rows_affected, by_steps.rows_affected);
  EXPECT_EQ(ahead.error.cause, by_steps.error.cause);
  EXPECT_EQ(ahead.error.code, by_steps.error.code);
  EXPECT_EQ(ahead.error.detail, by_steps.error.detail);
  EXPECT_EQ(Ask("SELECT IS_FREE_LOCK('$')"), Rows{{"1"}});
  EXPECT_EQ(Finish(ahead).vote.error.cause, Cause::kTransactionFailed);
  EXPECT_EQ(N(), "0");

  EXPECT_TRUE(Commit(good).prepared_by_start) << "the routine is of use again";
  EXPECT_EQ(N(), "1");
}

TEST_P(MariadbAhead, AFailureWithAWarningSqlstateIsReportedForItsStatement) {
  Make("CREATE TABLE kinds_$ (kind ENUM('known'))");
  const auto with = [&](const std::string& kind) {
    return Work{{.sql = Increment()}, {Named("INSERT INTO kinds_$ VALUES (?)"), {kind}}};
  };
  Accustom(with("known"));
  ASSERT_TRUE(Commit(with("known")).prepared_by_start);
  const Heard heard = Commit(with("other"));
  EXPECT_THAT(heard.rows_affected, ElementsAre(1));
  EXPECT_EQ(heard.error.code, "1265/01000");
  EXPECT_EQ(heard.vote.vote, Vote::kNo);
  EXPECT_TRUE(Commit(with("known")).prepared_by_start);
  EXPECT_EQ(N(), "2");

  Make("CREATE TABLE audit_$ (id INT) ENGINE=MyISAM");
  Make("CREATE TRIGGER audits_$ BEFORE UPDATE ON $ FOR EACH ROW INSERT INTO audit_$ VALUES (1)");
  const Work lasting = with("other");
  session_->Announce(lasting, true);
  EXPECT_EQ(session_->Start(FreshGid(), {}).value_or(WorkError{}).code, "1265/01000");
  EXPECT_EQ(Ask("SELECT COUNT(*) FROM audit_$"), Rows{{"1"}}) << "it must not run twice";
}

TEST_P(MariadbAhead, NoStatementRunsAfterAnAnnouncedPrepare) {
  Accustom(Transfer(100));
  const Heard heard = Begin(Transfer(100));
  EXPECT_EQ(MustFail(*session_, Increment()).cause, Cause::kMisuse);
  EXPECT_EQ(Finish(heard).vote.vote, Vote::kYes);
  EXPECT_EQ(N(), "1");
}

TEST_P(MariadbAhead, WorkThatAlwaysFailedKeepsItsOwnError) {
  const Work work = {{Named("UPDATE $ SET n = ? WHERE id = ?"), {int64_t{1}}}};
  Accustom(work);
  EXPECT_THAT(Commit(work).error.detail, HasSubstr("has 2 placeholders"));
}

TEST_P(MariadbAhead, TextStaysTextInTheRoutine) {
  const Work work = {{.sql = Named("UPDATE $ SET n = LENGTH('*/ DO 1; /*!') /* */ WHERE id = 1")}};
  Accustom(work);
  EXPECT_TRUE(Commit(work).prepared_by_start);
  EXPECT_EQ(N(), "12");
}

TEST_P(MariadbAhead, TheSlowQueryLogHintsAtTheStatements) {
  Make("SET GLOBAL log_output = 'TABLE', GLOBAL long_query_time = 0, GLOBAL slow_query_log = ON");
  session_ = OpenWork(resource());
  Accustom(Transfer(100));
  EXPECT_TRUE(Commit(Transfer(100)).prepared_by_start);
  Make(
      "SET GLOBAL slow_query_log = OFF, GLOBAL long_query_time = DEFAULT, GLOBAL log_output = "
      "DEFAULT");
  EXPECT_FALSE(Ask("SELECT 1 FROM mysql.slow_log WHERE sql_text LIKE "
                   "'BEGIN NOT ATOMIC %/* UPDATE $ SET n = n + ? WHERE id = ? */%'")
                   .empty());
}

TEST_P(MariadbAhead, NothingRunsIfTheBranchCannotBegin) {
  const Work work = Transfer(100);
  Accustom(work);
  auto other = OpenWork(resource());
  const Gid taken = MustStart(*other, FreshGid());
  session_->Announce(work, true);
  EXPECT_EQ(session_->Start(taken, {}).value_or(WorkError{}).cause, Cause::kDuplicateGid);
  EXPECT_EQ(N(), "0");
  EXPECT_TRUE(Commit(work).prepared_by_start);
}

// A step-by-step caller may stop at any statement, so the early prepare must then be undone.
TEST_P(MariadbAhead, EarlyPrepareIsUndoneUnlessAllStepsWereRequested) {
  const Work work = Transfer(100);
  Accustom(work);
  for (const bool by_vote : {false, true}) {
    session_->Announce(work, true);
    MustStart(*session_, FreshGid());
    ASSERT_EQ(PreparedCount(), 1u);
    EXPECT_TRUE(by_vote ? session_->Prepare().vote == Vote::kNo : session_->Rollback());
    EXPECT_EQ(PreparedCount(), 0u);
  }
  EXPECT_EQ(N(), "0");
}

TEST_P(MariadbAhead, WorkContinuesAfterAnnouncedStatements) {
  const Work work = Transfer(100);
  Accustom(work, /*prepare=*/false);
  const Heard heard = Begin(work, /*prepare=*/false);
  EXPECT_EQ(MustExecute(*session_, "SELECT ROW_COUNT()").rows.at(0).at(0), Value(int64_t{1}));
  EXPECT_FALSE(heard.prepared_by_start);
  EXPECT_THAT(heard.rows_affected, ElementsAre(1, 1));
  MustExecute(*session_, Increment());
  EXPECT_EQ(Finish(heard).vote.vote, Vote::kYes);
  EXPECT_EQ(N(), "2");
}

TEST_P(MariadbAhead, ValuesArriveAsTheyDoStepByStep) {
  Make("CREATE TABLE seen_$ (id INT PRIMARY KEY AUTO_INCREMENT, raw LONGBLOB, about TEXT)");
  const std::string describe = Named(
      "INSERT INTO seen_$ (raw, about) VALUES (?, CONCAT_WS('|', COLLATION(?), "
      "COERCIBILITY(?), CONCAT(?) <=> 'A', ROW_COUNT()))");
  const std::string compute = Named("INSERT INTO seen_$ (raw, about) VALUES (? / 3, ? + 0.10)");
  const std::vector<Value> numbers = {
      std::monostate{},
      true,
      std::numeric_limits<int64_t>::min() + 1,
      0.1,
      -1e300,
      Decimal{"12345678901234567890.123456789012345678901234567890"},
      std::string("1.50")};
  std::vector<Work> all;
  for (const Value& value : numbers) {
    all.push_back({{describe, std::vector<Value>(4, value)}, {compute, {value, value}}});
  }
  for (const Value& value : std::vector<Value>{std::string("a"), std::string(),
                                               std::string("'; \\ ?\0\xF0\x9F\x98\x80", 11),
                                               Bytes{std::string("\xFF\0'", 3)}, Bytes{}}) {
    all.push_back(Work(2, {describe, std::vector<Value>(4, value)}));
  }
  for (const Work& work : all) {
    session_ = OpenWork(resource());
    std::vector<Rows> stored;
    for (int time = 1; time <= Routines::kTimes + 2; ++time) {
      const Heard heard = Commit(work);
      ASSERT_EQ(heard.prepared_by_start, time > Routines::kTimes) << heard.error.detail;
      stored.push_back(Ask("SELECT HEX(raw), HEX(about) FROM seen_$ ORDER BY id"));
      Make("DELETE FROM seen_$");
    }
    EXPECT_THAT(stored, testing::Each(stored.front())) << &work - all.data();
  }
}

TEST_P(MariadbAhead, AStatementSeesTheIdThatThePreviousOneGenerated) {
  Make("CREATE TABLE orders_$ (id INT PRIMARY KEY AUTO_INCREMENT, n INT) AUTO_INCREMENT = 100");
  const Work work = {{.sql = Named("INSERT INTO orders_$ (n) VALUES (7) -- no end;")},
                     {.sql = Named("INSERT INTO $ VALUES (LAST_INSERT_ID(), 7);")}};
  Accustom(work);
  EXPECT_TRUE(Commit(work).prepared_by_start);
  EXPECT_EQ(Ask("SELECT COUNT(*) FROM $ JOIN orders_$ USING (id)"), Rows{{"1"}});
}

// A replica runs these texts, and has none of the routine's parameters.
TEST_P(MariadbAhead, TheBinaryLogHasTheValuesOfEachBranch) {
  if (!GetParam().log_bin) GTEST_SKIP() << "it has no binary log";
  const std::string format = Ask("SELECT @@binlog_format").at(0).at(0);
  Make("SET GLOBAL binlog_format = MIXED");
  session_ = OpenWork(*MakeMysql(Options()));
  Accustom(Transfer(100));
  Commit(Transfer(100));
  const std::vector<std::string> end = Ask("SHOW MASTER STATUS").at(0);
  EXPECT_TRUE(Commit(Transfer(4711)).prepared_by_start);
  Make("SET GLOBAL binlog_format = " + format);
  std::string events;
  for (const auto& event : Ask("SHOW BINLOG EVENTS IN '" + end.at(0) + "' FROM " + end.at(1))) {
    events += event.back() + "\n";
  }
  EXPECT_THAT(events, HasSubstr(Named("UPDATE $ SET n = n + 1 WHERE id = 1\n")));
  EXPECT_THAT(events, HasSubstr(Named("INSERT INTO $ VALUES (4711, 0)\n")));
}

TEST_P(MariadbAhead, NewViewsAndTriggersApplyImmediately) {
  Make("CREATE VIEW view_$ AS SELECT 1 AS n");
  Make("CREATE TABLE copies_$ (n INT)");
  const Work work = {{.sql = Named("INSERT INTO copies_$ SELECT * FROM view_$")}};
  Accustom(work);
  ASSERT_TRUE(Commit(work).prepared_by_start);
  Make("CREATE OR REPLACE VIEW view_$ AS SELECT 2 AS n");
  Make("CREATE TRIGGER counts_$ AFTER INSERT ON copies_$ FOR EACH ROW " + Increment());
  EXPECT_TRUE(Commit(work).prepared_by_start);
  EXPECT_EQ(Ask("SELECT n FROM copies_$ ORDER BY n"), (Rows{{"1"}, {"2"}}));
  EXPECT_EQ(N(), "1");
}

TEST_P(MariadbAhead, TriggerSessionStateIsResetForTheNextBranch) {
  Make(
      "CREATE TRIGGER meddles_$ BEFORE INSERT ON $ FOR EACH ROW "
      "IF NEW.id = 101 THEN SELECT 1 INTO @a; "
      "ELSEIF NEW.id = 102 THEN SET SESSION sql_select_limit = 7; END IF");
  for (const auto& [fresh, id] : {std::pair(101, 201), {102, 202}, {101, 1}, {102, 1}}) {
    Make("DELETE FROM $ WHERE id IN (101, 102)");
    // The second fails if its row exists.
    Accustom({Transfer(100)[1], Transfer(200)[1]});
    const int64_t before = Counter("Com_execute_immediate");
    EXPECT_EQ(Commit({Transfer(fresh)[1], Transfer(id)[1]}).vote.vote == Vote::kYes, id != 1);
    EXPECT_GT(Counter("Com_execute_immediate"), before) << "it did not go ahead";
    MustStart(*session_, FreshGid());
    EXPECT_THAT(MustExecute(*session_, "SELECT @a IS NULL, @@sql_select_limit <> 7").rows.at(0),
                ElementsAre(Value(int64_t{1}), Value(int64_t{1})));
    EXPECT_TRUE(session_->Rollback());
  }
}

TEST_P(MariadbAhead, StatementPreparedByAProcedureIsNeverExecuted) {
  Make("CREATE PROCEDURE replaces_$() PREPARE assent_leftovers FROM '" + Increment() + "'");
  Accustom(Transfer(100));
  for (const char* call : {"CALL replaces_$()", "IF TRUE THEN CALL replaces_$(); END IF"}) {
    Accustom(Transfer(100));
    Commit({{.sql = Named(call)}});
    Accustom(Transfer(100));
    EXPECT_EQ(N(), "0") << call;
  }
}

TEST_P(MariadbAhead, PossibleNonTransactionalWriteStaysStepByStep) {
  Make("CREATE TABLE audit_$ (id INT) ENGINE=MyISAM");
  Make(
      "CREATE TRIGGER audits_$ BEFORE INSERT ON $ FOR EACH ROW "
      "IF NEW.id < 0 THEN INSERT INTO audit_$ VALUES (NEW.id); END IF");
  for (int64_t time = 1; time <= Routines::kTimes + 2; ++time) {
    const Heard heard = Commit(Transfer(100 + time));
    EXPECT_FALSE(heard.prepared_by_start);
    EXPECT_EQ(heard.vote.vote, Vote::kYes) << Describe(heard.vote);
  }
}

TEST_P(MariadbAhead, LaterNonTransactionalWriteIsNotCommitted) {
  Make("CREATE TABLE audit_$ (id INT) ENGINE=MyISAM");
  for (const bool writes : {true, false}) {
    Make("DROP TRIGGER IF EXISTS audits_$");
    session_ = OpenWork(resource());
    Accustom(Transfer(100));
    Make(
        "CREATE TRIGGER audits_$ BEFORE INSERT ON $ FOR EACH ROW "
        "IF NEW.id < 0 THEN INSERT INTO audit_$ VALUES (NEW.id); END IF");
    const Heard heard = Commit(Transfer(writes ? -1 : 100));
    EXPECT_TRUE(heard.prepared_by_start);
    EXPECT_EQ(heard.error.cause, writes ? Cause::kNotPreparable : Cause::kSerialization);
    EXPECT_THAT(heard.error.detail, HasSubstr(writes ? Named("audit_$ (MyISAM)") : "retry"));
    EXPECT_FALSE(heard.error.session_lost);
    EXPECT_EQ(heard.vote.vote, Vote::kNo);
    EXPECT_EQ(N(), "0");
  }
  EXPECT_EQ(Commit(Transfer(100)).vote.vote, Vote::kYes) << "trying again helps";
}

TEST_P(MariadbAhead, StatementThatNeedsRepreparingRunsSeparately) {
  // The server's error after three failed attempts to reprepare.
  Make(
      "CREATE TRIGGER once_$ BEFORE INSERT ON $ FOR EACH ROW "
      "IF NEW.id = 101 AND EXISTS (SELECT 1 FROM information_schema.session_status WHERE "
      "variable_name = 'COM_RESIGNAL' AND variable_value = 0) AND EXISTS (SELECT 1 FROM "
      "information_schema.session_status WHERE variable_name = 'COM_EXECUTE_IMMEDIATE' AND "
      "variable_value > 0) THEN SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1615; END IF");
  Accustom(Transfer(100));
  const int64_t failed = Counter("Com_resignal");
  const Heard heard = Commit(Transfer(101));
  EXPECT_EQ(Counter("Com_resignal"), failed + 1) << "it did not go ahead";
  EXPECT_THAT(heard.rows_affected, ElementsAre(1, 1)) << heard.error.detail;
  EXPECT_EQ(heard.vote.vote, Vote::kYes);
  EXPECT_EQ(N(), "1");
}

TEST_P(MariadbAhead, IsolationHoldsForItsBranchAlone) {
  const Work work = Transfer(100);
  Accustom(work, /*prepare=*/false);
  // Only there does a branch see commits between two of its queries.
  for (const Isolation isolation : {Isolation::kReadCommitted, Isolation::kDefault}) {
    Begin(work, /*prepare=*/false, {.isolation = isolation});
    const std::string query = Named("SELECT n FROM $ WHERE id = 2");
    const ResultSet before = MustExecute(*session_, query);
    Make(Increment(2));
    EXPECT_EQ(MustExecute(*session_, query).rows != before.rows,
              isolation == Isolation::kReadCommitted);
    EXPECT_TRUE(session_->Rollback());
  }
}

TEST_P(MariadbAhead, ALockTimeoutIsReportedForItsStatement) {
  Accustom(Reversed(100));
  const auto holder = HoldRow();
  const Heard heard = Commit(Reversed(100), {.lock_timeout = std::chrono::seconds(1)});
  EXPECT_THAT(heard.rows_affected, ElementsAre(1));
  EXPECT_EQ(heard.error.cause, Cause::kLockTimeout) << heard.error.detail;
  EXPECT_EQ(heard.vote.vote, Vote::kNo);
}

TEST_P(MariadbAhead, DeadlockVictimIsReported) {
  Accustom(Reversed(100));
  const auto holder = HoldRow();
  MustExecute(*holder, Named("INSERT INTO $ SELECT seq + 200, 0 FROM seq_1_to_50"));  // Heavier.
  auto victim = std::async(std::launch::async, [&] { return Commit(Reversed(100)); });
  EXPECT_TRUE(SomebodyUpdates());
  MustExecute(*holder, Named("INSERT INTO $ VALUES (100, 0)"));
  const Heard heard = victim.get();
  EXPECT_THAT(heard.rows_affected, ElementsAre(1));
  EXPECT_EQ(heard.error.cause, Cause::kDeadlock) << heard.error.detail;
  EXPECT_EQ(heard.vote.vote, Vote::kNo);
  EXPECT_FALSE(heard.vote.error.session_lost);
}

TEST_P(MariadbAhead, ACancelEndsIt) {
  Accustom(Reversed(100));
  const auto holder = HoldRow();
  auto waiting = std::async(std::launch::async, [&] { return Commit(Reversed(100)); });
  EXPECT_TRUE(SomebodyUpdates());
  session_->Cancel();
  const Heard heard = waiting.get();
  EXPECT_EQ(heard.error.code, "1317/70100") << heard.error.detail;
  EXPECT_EQ(heard.vote.vote, Vote::kNo);
  EXPECT_FALSE(heard.vote.error.session_lost);
  EXPECT_EQ(Ask("SELECT COUNT(*) FROM $ WHERE id = 100"), Rows{{"0"}});
}

TEST_P(MariadbAhead, PrepareCancelledBeforeReplicationDoesNotVoteYes) {
  if (!GetParam().log_bin) GTEST_SKIP() << "it has no binary log";
  Accustom(Transfer(100));
  Make(
      "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, GLOBAL "
      "rpl_semi_sync_master_timeout = 60000, GLOBAL rpl_semi_sync_master_enabled = ON");
  auto waiting = std::async(std::launch::async, [&] { return Begin(Transfer(100)); });
  EXPECT_TRUE(
      test_support::WaitUntil([&] { return Counter("Rpl_semi_sync_master_wait_sessions") > 0; }));
  session_->Cancel();
  // The server notices the cancel when it stops waiting.
  Make(
      "SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL rpl_semi_sync_master_timeout = "
      "DEFAULT, GLOBAL rpl_semi_sync_master_wait_point = DEFAULT");
  EXPECT_EQ(Finish(waiting.get()).vote.vote, Vote::kNo);
  EXPECT_EQ(N(), "0");
}

// A Start that fails with a lost session is tried again under the same gid.
TEST_P(MariadbAhead, ALossFailsStartOnlyIfNothingWasSent) {
  const Work work = Reversed(100);
  Accustom(work);
  Commit(Reversed(99));
  KillConnection(session_->SessionId());
  session_->Announce(work, true);
  EXPECT_TRUE(session_->Start(FreshGid(), {}).value_or(WorkError{}).session_lost);

  session_ = OpenWork(resource());
  Accustom(work);
  const auto holder = HoldRow();
  const std::string id = session_->SessionId();
  auto waiting = std::async(std::launch::async, [&] { return Begin(work); });
  EXPECT_TRUE(SomebodyUpdates());
  KillConnection(id);
  const Heard heard = waiting.get();
  EXPECT_EQ(heard.error.cause, Cause::kConnectionLost) << heard.error.detail;
  EXPECT_TRUE(heard.error.session_lost);
}

TEST_P(MariadbAhead, TheWitnessIsWrittenToo) {
  ConnectOptions options = Options();
  options.witness = true;
  const auto witnessed = MakeMysql(options);
  MustProbe(*witnessed);
  session_ = OpenWork(*witnessed);
  Accustom(Transfer(100));
  const Heard heard = Commit(Transfer(100));
  EXPECT_TRUE(heard.prepared_by_start);
  EXPECT_EQ(Ask("SELECT COUNT(*) FROM assent_witness WHERE gid = '" + ToString(heard.gid) + "'"),
            Rows{{"1"}});
  Make("DROP TABLE assent_witness");
  const Heard refused = Commit(Transfer(101));
  EXPECT_THAT(refused.rows_affected, ElementsAre(1, 1));
  EXPECT_THAT(refused.vote.error.detail, HasSubstr("can't write its row into assent_witness"));
  EXPECT_EQ(N(), "1");
  session_.reset();
}

TEST_P(MariadbAhead, IncompatibleServerSettingsFallBackToSteps) {
  int64_t fresh = 100;
  for (const auto& [name, value] : {std::pair<std::string, std::string>{"sql_mode", "ORACLE"},
                                    {"max_statement_time", "30"},
                                    {"general_log", "ON"}}) {
    Make("SET GLOBAL " + name + " = " + value);
    session_ = OpenWork(*MakeMysql(Options()));
    Accustom(Transfer(fresh));
    const Heard heard = Commit(Transfer(fresh++));
    Make("SET GLOBAL " + name + " = DEFAULT");
    EXPECT_FALSE(heard.prepared_by_start) << name;
    EXPECT_EQ(heard.vote.vote, Vote::kYes) << Describe(heard.vote);
  }
}

TEST_P(MariadbAhead, OldServerOrAuditPluginFallsBackToSteps) {
  const MysqlRelay::Change old = [](const std::string& sql) {
    return sql.starts_with("SHOW SESSION VARIABLES") ? "SELECT 'version', '10.5.29-MariaDB'" : sql;
  };
  // The servers of the tests have no plugins but their storage engines.
  const MysqlRelay::Change audited = [](std::string sql) {
    const size_t at = sql.find("'AUDIT'");
    return at == std::string::npos ? sql : sql.replace(at, 7, "'STORAGE ENGINE'");
  };
  int64_t fresh = 100;
  for (const MysqlRelay::Change& change : {MysqlRelay::Change(), old, audited}) {
    const MysqlRelay relay(server().port(), change);
    ConnectOptions options = Options();
    options.port = relay.port();
    const auto changed = MakeMysql(options);
    session_ = OpenWork(*changed);
    Accustom(Transfer(fresh));
    EXPECT_EQ(Commit(Transfer(fresh++)).prepared_by_start, change == nullptr) << fresh;
    session_.reset();
  }
  EXPECT_EQ(N(), "3");
}

TEST_P(MariadbAhead, ARoutineDoesNotGrowAtTheServer) {
  const Work work = {{Named("UPDATE $ SET n = LENGTH(?) + ? WHERE id = 1"),
                      {std::string(1000, 'x'), Decimal{"1.5"}}}};
  // A session expires after a minute, so a slow machine runs fewer branches.
  const auto last_start = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  const auto memory_after = [&](int branches) {
    for (int i = 0; i < branches && std::chrono::steady_clock::now() < last_start; ++i) {
      session_->Announce(work, true);
      MustStart(*session_, FreshGid());
      EXPECT_TRUE(session_->Rollback());
    }
    MustStart(*session_, FreshGid());  // No statement is running then.
    const Rows used = Ask("SELECT memory_used FROM information_schema.processlist WHERE id = " +
                          session_->SessionId());
    EXPECT_TRUE(session_->Rollback());
    return std::stoll(used.at(0).at(0));
  };
  Accustom(work);
  const int64_t before = memory_after(10);
  EXPECT_LE(memory_after(2000), before + 16'000);
}

TEST_P(MariadbAhead, ASessionKeepsNoMorePreparedThanWithoutRoutines) {
  const auto variant = [&](int number) {
    return Work{{Named("UPDATE $ SET n = n + ? WHERE id = 1000 + ") + std::to_string(number),
                 {int64_t{1}}}};
  };
  const auto goes_ahead = [&](const Work& work) {
    const bool ahead = Begin(work).prepared_by_start;
    EXPECT_TRUE(session_->Rollback());
    return ahead;
  };
  const int64_t before = Counter("Prepared_stmt_count");
  size_t routines = 0;
  for (int number = 0; number < 40; ++number) {
    Accustom(variant(number));
    routines += goes_ahead(variant(number)) ? 1 : 0;
  }
  EXPECT_EQ(routines, Routines::kPreparedMax / 2);
  // Two more check the session between branches.
  EXPECT_LE(Counter("Prepared_stmt_count") - before, mysql::StatementCache::kCountMax + 2);

  bool gave_way = false;
  for (uint64_t i = 0; i <= Routines::kStale && !gave_way; ++i) gave_way = goes_ahead(variant(39));
  EXPECT_TRUE(gave_way);
  EXPECT_LE(Counter("Prepared_stmt_count") - before, mysql::StatementCache::kCountMax + 2);
}

}  // namespace
}  // namespace assent::adapters
