// Prepared branches without changes, at a restart of the server (adapters/common/anchor.h).
#include "adapters/common/branch_statements.h"
#include "base/mutant.h"
#include "tests/adapters/contract/contract_fixture.h"

namespace assent::adapters::contract {
namespace {

class Anchors : public Contract {
 protected:
  void SetUp() override {
    Contract::SetUp();
    if (IsSkipped()) return;
    if (!server().kind().needs_local_name) GTEST_SKIP() << "this database needs no anchors";
    // The probe creates the table only on a server that is fit to serve.
    Sql("SET GLOBAL innodb_flush_log_at_trx_commit = 1, sync_binlog = 1");
    ASSERT_TRUE(resource().Probe().ok());
  }

  static void Restart() {
    server().Kill9();
    ASSERT_TRUE(server().Start().ok());
  }

  Prepared PrepareOnAgent(const char* sql) {
    auto session = Work();
    const Gid gid = Start(*session);
    Execute(*session, sql);
    return {gid, session->Prepare().evidence, nullptr};
  }

  Prepared PrepareOnOwnConnection(AppSession& session, BranchTerms terms) {
    const AppHeldBranch branch{.gid = NewGid(), .connection_id = session.id()};
    if (terms.mark) terms.mark->connection_id = branch.connection_id;
    const BranchStatements sql = StatementsFor(server().kind(), branch.gid, terms);
    EXPECT_TRUE(sql.mark.empty() || session.Run(sql.mark));
    EXPECT_TRUE(session.Run(sql.begin) && session.Run(Fill("SELECT n FROM {t}")) &&
                session.Run(sql.prepare));
    const PrepareAnswer vote = Finisher()->LookUp({branch}).value().at(0);
    EXPECT_EQ(vote.vote, Vote::kYes) << vote;
    return {branch.gid, vote.evidence, nullptr};
  }
};
INSTANTIATE_TEST_SUITE_P(Servers, Anchors, testing::ValuesIn(ServersUnderTest()), NameOf);

TEST_P(Anchors, AgentsReaderCommitsAndAVanishedWriterIsStillAHazard) {
  const Prepared writer = PrepareAndClose();
  ASSERT_TRUE(server().WaitUntilDetached());
  Sql(server().kind().statements(writer.gid).rollback);
  const Prepared reader = PrepareOnAgent("SELECT n FROM {t}");
  const Prepared without_match = PrepareOnAgent("UPDATE {t} SET n = 1 WHERE id = 99");
  Restart();
  EXPECT_EQ(Commit(*Finisher(), reader).finish, Finish::kDone);
  EXPECT_EQ(Commit(*Finisher(), without_match).finish, Finish::kDone);
  EXPECT_EQ(Commit(*Finisher(), writer).finish, Finish::kHazard);
}

TEST_P(Anchors, DetectsTheSeededReaderWithoutAnAnchor) {
  const ScopedMutant mutant(Mutant::kReaderUnanchored);
  const Prepared reader = PrepareOnAgent("SELECT n FROM {t}");
  Restart();
  EXPECT_EQ(Commit(*Finisher(), reader).finish, Finish::kHazard);
}

TEST_P(Anchors, ApplicationsReaderCommitsUnlessItCannotInsertTheRow) {
  const std::string database = server().Options().database;
  const auto read_only = server().Connect();
  ASSERT_TRUE(read_only->Run("SET TRANSACTION READ ONLY"));
  const auto dump = server().Connect();
  ASSERT_TRUE(dump->Run("LOCK TABLES assent_names READ"));
  const Prepared locked_out =
      PrepareOnOwnConnection(*server().Connect(), {.left_to_agent = true, .anchor = database});
  ASSERT_TRUE(dump->Run("UNLOCK TABLES"));
  const Prepared plain =
      PrepareOnOwnConnection(*server().Connect(), {.left_to_agent = true, .anchor = database});
  const Prepared marked = PrepareOnOwnConnection(
      *server().Connect(),
      {.mark = SessionMark{"mark-1", ""}, .left_to_agent = true, .anchor = database});
  const Prepared without_table =
      PrepareOnOwnConnection(*server().Connect(), {.left_to_agent = true, .anchor = "no'ne"});
  const Prepared without_writes =
      PrepareOnOwnConnection(*read_only, {.left_to_agent = true, .anchor = database});
  Restart();
  const Finish anchored = server().kind().name == "mariadb" ? Finish::kDone : Finish::kHazard;
  EXPECT_EQ(Commit(*Finisher(), plain).finish, anchored);
  EXPECT_EQ(Commit(*Finisher(), marked).finish, anchored);
  EXPECT_EQ(Commit(*Finisher(), locked_out).finish, Finish::kHazard);
  EXPECT_EQ(Commit(*Finisher(), without_table).finish, Finish::kHazard);
  EXPECT_EQ(Commit(*Finisher(), without_writes).finish, Finish::kHazard);
}

}  // namespace
}  // namespace assent::adapters::contract
