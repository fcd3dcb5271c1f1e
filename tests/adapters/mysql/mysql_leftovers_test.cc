// Each branch gets a clean session, and none leaves rows that a rollback can't undo.
#include <gtest/gtest.h>

#include "tests/adapters/mysql/mysql_fixture.h"

namespace assent::adapters {
namespace {

using Row = std::vector<Value>;

class MysqlLeftovers : public MysqlTest {
 protected:
  void Make(const std::string& sql) {
    auto made = server().Execute(sql);
    ASSERT_TRUE(made.ok()) << made.ToString();
  }
  // Everything of a session that a branch might leave behind.
  std::string Question() const {
    std::string sql =
        "SELECT @@foreign_key_checks, @@unique_checks, @@sql_mode, @@time_zone, @@autocommit, "
        "@@character_set_client, @@character_set_connection, @@character_set_results, "
        "@@collation_connection, @@innodb_lock_wait_timeout, @@net_write_timeout, "
        "@@sql_select_limit, @@sql_safe_updates, @@insert_id, DATABASE(), CURRENT_ROLE(), "
        "LAST_INSERT_ID(), @a, @b, @c, IS_USED_LOCK('" +
        table_ + "')";
    return sql + (GetParam().is_mariadb ? ", LASTVAL(ids_" + table_ + "), @@tx_isolation"
                                        : ", @@transaction_isolation");
  }
  std::string Ask(WorkSession& session) {
    MustStart(session, FreshGid());
    ResultSet answer = MustExecute(session, Question());
    EXPECT_TRUE(session.Rollback());
    std::string text;
    for (size_t i = 0; i < answer.columns.size(); ++i) {
      const Value& value = answer.rows.at(0).at(i);
      text += answer.columns[i].name + "=";
      if (const auto* number = std::get_if<int64_t>(&value)) text += std::to_string(*number);
      if (const auto* words = std::get_if<std::string>(&value)) text += *words;
      text += "\n";
    }
    return text;
  }
  // Runs the statements in a branch with this ending, and then checks the session.
  enum class End { kRollback, kCommit };
  void ExpectNothingLeft(WorkSession& session, const std::string& clean,
                         const std::vector<std::string>& statements) {
    for (End end : {End::kRollback, End::kCommit}) {
      const Gid gid = MustStart(session, FreshGid());
      std::string all;
      for (const std::string& sql : statements) {
        MustExecute(session, sql);
        all += sql + "; ";
      }
      if (end == End::kRollback) {
        EXPECT_TRUE(session.Rollback());
      } else {
        PrepareAnswer vote = session.Prepare();
        ASSERT_EQ(vote.vote, Vote::kYes) << Describe(vote);
        EXPECT_EQ(MysqlTest::End(session, Decision::kCommit, gid, vote.evidence).finish,
                  Finish::kDone);
      }
      EXPECT_EQ(Ask(session), clean) << all;
    }
  }
};
INSTANTIATE_TEST_SUITE_P(Servers, MysqlLeftovers, ::testing::ValuesIn(ServersUnderTest()), NameOf);

TEST_P(MysqlLeftovers, NothingReachesTheNextBranch) {
  const std::string t = table_;
  Make("CREATE TABLE numbered_" + t + " (id BIGINT PRIMARY KEY AUTO_INCREMENT, n INT)");
  Make("CREATE TABLE triggered_" + t + " (n INT)");
  Make("CREATE TRIGGER trigger_" + t + " BEFORE INSERT ON triggered_" + t +
       " FOR EACH ROW BEGIN SELECT NEW.n INTO @a; SET NEW.n = (@b := @a + 1); END");
  Make("CREATE PROCEDURE settings_" + t +
       "() BEGIN SET SESSION foreign_key_checks = 0; SET time_zone = '+09:00'; SELECT 1; END");
  Make("CREATE PROCEDURE variable_" + t + "() BEGIN SELECT 5 INTO @c; END");
  Make("CREATE FUNCTION lock_" + t + "() RETURNS INT DETERMINISTIC RETURN GET_LOCK('" + t +
       "', 0)");
  Make("CREATE FUNCTION limit_" + t +
       "() RETURNS INT DETERMINISTIC BEGIN SET SESSION sql_select_limit = 7; RETURN 1; END");
  Make("CREATE ROLE IF NOT EXISTS clerk");
  Make("GRANT clerk TO root@'127.0.0.1'");
  if (GetParam().is_mariadb) Make("CREATE SEQUENCE ids_" + t);

  auto session = OpenWork(resource());
  const std::string clean = Ask(*session);
  std::vector<std::vector<std::string>> branches = {
      {"CALL settings_" + t + "()"},
      {"CALL variable_" + t + "()"},
      {"SELECT lock_" + t + "()"},
      {"SELECT limit_" + t + "()"},
      {"INSERT INTO triggered_" + t + " VALUES (7)"},
      {"INSERT INTO numbered_" + t + " (n) VALUES (7)"},
      {"SELECT LAST_INSERT_ID(77)"},
      {"SELECT @a := 5"},
      {"SELECT 5 INTO @a"},
      {"SET @a = 1, sql_mode = ''"},
      {"SET @a = 1, unique_checks = 0, @b = 2"},
      {"SET SESSION innodb_lock_wait_timeout = 7, sql_select_limit = 2"},
      {"SET NAMES latin1"},
      {"SET SESSION session_track_state_change = OFF, sql_select_limit = 2"},
      {"SET ROLE clerk"},
      {"SET insert_id = 1000"},
      {"SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"},
      {"USE information_schema"},
      {"USE information_schema", "SET @a = 5", "SET time_zone = '+01:00'"},
      {"UPDATE " + t + " SET n = n + 1"},
  };
  if (GetParam().is_mariadb) branches.push_back({"SELECT NEXTVAL(ids_" + t + ")"});
  for (const auto& statements : branches) ExpectNothingLeft(*session, clean, statements);
  if (!GetParam().is_mariadb) return;

  SCOPED_TRACE("with proofs");
  TakeProofRows();
  for (const auto& statements : branches) {
    ExpectNothingLeft(*session, clean, {"DO 0"});  // No reset follows, so tracking must resume.
    ExpectNothingLeft(*session, clean, statements);
  }
}

TEST_P(MysqlLeftovers, UserWithFewRightsLeavesNothingEither) {
  // MySQL lists user variables only for users who may read its performance schema.
  auto few = MakeMysql(As("few_rights", "ALL"));
  auto session = OpenWork(*few);
  MustStart(*session, FreshGid());
  MustExecute(*session, "SELECT 5 INTO @a");
  MustExecute(*session, Increment());
  EXPECT_TRUE(session->Rollback());
  MustStart(*session, FreshGid());
  EXPECT_EQ(MustExecute(*session, "SELECT @a").rows.at(0).at(0), Value(std::monostate{}));
  EXPECT_TRUE(session->Rollback());
}

TEST_P(MysqlLeftovers, TemporaryTablesEndWithTheirBranch) {
  Make("CREATE PROCEDURE basket_" + table_ +
       "(price INT) BEGIN CREATE TEMPORARY TABLE IF NOT EXISTS items_" + table_ +
       " (price INT) ENGINE=MEMORY; INSERT INTO items_" + table_ +
       " VALUES (price); SELECT COUNT(*) FROM items_" + table_ + "; END");
  auto session = OpenWork(resource());
  for (int round = 0; round < 3; ++round) {
    MustStart(*session, FreshGid());
    const std::string call = "CALL basket_" + table_ + "(?)";
    if (GetParam().attaches) {
      EXPECT_EQ(MustExecute(*session, call, {int64_t{10}}).rows, (std::vector<Row>{{int64_t{1}}}));
    } else {
      EXPECT_EQ(MustFail(*session, call, {int64_t{10}}).cause, Cause::kNotPreparable);
    }
    EXPECT_TRUE(session->Rollback());
  }
}

TEST_P(MysqlLeftovers, NamedLocksAreReleasedWhenTheirBranchEnds) {
  auto session = OpenWork(resource());
  MustStart(*session, FreshGid());
  MustExecute(*session, "SELECT GET_LOCK('" + table_ + "', 0)");
  EXPECT_TRUE(session->Rollback());
  EXPECT_TRUE(test_support::WaitUntil(
      [&] { return server().Query("SELECT IS_FREE_LOCK('" + table_ + "')")->at(0).at(0) == "1"; }));
}

TEST_P(MysqlLeftovers, TextIsUtf8WhateverABranchSets) {
  auto session = OpenWork(resource());
  MustStart(*session, FreshGid());
  const std::string text = "\xC3\xBC\xF0\x9F\x98\x80";
  MustExecute(*session, "SET NAMES latin1");
  ResultSet read = MustExecute(*session, "SELECT '" + text + "', ?", {text});
  EXPECT_EQ(read.rows, (std::vector<Row>{{text, text}}));
  EXPECT_TRUE(session->Rollback());
}

TEST_P(MysqlLeftovers, TableThatCantRollBackIsNamedWithItsRemedy) {
  Make("CREATE TABLE audit_" + table_ + " (id INT PRIMARY KEY) ENGINE=MyISAM");
  Make("CREATE TABLE plain_" + table_ + " (id INT PRIMARY KEY)");
  Make("CREATE TRIGGER audits_" + table_ + " BEFORE INSERT ON plain_" + table_ +
       " FOR EACH ROW IF NEW.id > 10 THEN INSERT INTO audit_" + table_ +
       " VALUES (NEW.id); END IF");
  auto session = OpenWork(resource());
  auto consistent = server().Query("SHOW VARIABLES LIKE 'enforce_gtid_consistency'");
  if (GetParam().log_bin && !consistent->empty() && consistent->at(0).at(1) == "ON") {
    // Such a server refuses it before a row is written.
    MustStart(*session, FreshGid());
    MustExecute(*session, Increment());
    const WorkError failed = MustFail(*session, "INSERT INTO audit_" + table_ + " VALUES (1)");
    EXPECT_EQ(failed.code, "1785/HY000");
    EXPECT_EQ(session->Prepare().vote, Vote::kNo);
    EXPECT_EQ(server().Query("SELECT COUNT(*) FROM audit_" + table_)->at(0).at(0), "0");
    return;
  }
  for (const std::string& sql : {"INSERT INTO audit_" + table_ + " VALUES (1)",
                                 "INSERT INTO plain_" + table_ + " VALUES (11)"}) {
    for (bool keep_on_error : {false, true}) {
      Make("DELETE FROM audit_" + table_);
      MustStart(*session, FreshGid());
      MustExecute(*session, Increment());
      const WorkError failed = MustFail(*session, sql, {}, keep_on_error);
      EXPECT_EQ(failed.cause, Cause::kNotPreparable) << failed.detail;
      EXPECT_NE(failed.detail.find("bank.audit_" + table_ + " (MyISAM)"), std::string::npos)
          << failed.detail;
      EXPECT_NE(failed.detail.find("ENGINE=InnoDB"), std::string::npos) << failed.detail;
      EXPECT_EQ(session->Prepare().vote, Vote::kNo);
    }
  }
  // A branch that could have written there, but did not, continues.
  const Gid gid = MustStart(*session, FreshGid());
  MustExecute(*session, "INSERT INTO plain_" + table_ + " VALUES (1)");
  MustExecute(*session, "SELECT * FROM audit_" + table_);
  MustExecute(*session, Increment());
  PrepareAnswer vote = session->Prepare();
  ASSERT_EQ(vote.vote, Vote::kYes) << Describe(vote);
  (void)MysqlTest::End(*session, Decision::kCommit, gid, vote.evidence);
  EXPECT_EQ(N(), "1");
}

}  // namespace
}  // namespace assent::adapters
