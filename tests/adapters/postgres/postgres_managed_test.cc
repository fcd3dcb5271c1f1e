// Servers that refuse the WAL functions or ALTER SYSTEM, as Aurora and RDS do.
#include <algorithm>

#include "adapters/common/kinds.h"
#include "adapters/common/replica.h"
#include "tests/adapters/postgres/postgres_fixture.h"
#include "tests/support/databases/amazon_imitation.h"

namespace assent::adapters {
namespace {

using test_support::PostgresServer;
using testing::HasSubstr;

class PostgresManaged : public PostgresTest {
 protected:
  void SetUp() override {}
  void TearDown() override {}

  void Create(const test_support::PostgresOptions& options = {}) {
    server_ = PostgresServer::Create(options).value();
    Admin(
        "CREATE ROLE agent LOGIN; CREATE TABLE t (k int PRIMARY KEY, v int); GRANT ALL ON t TO "
        "agent");
  }
  void Admin(const std::string& sql) {
    const Status done = server_->Execute(sql);
    EXPECT_TRUE(done.ok()) << done.ToString();
  }
  static ConnectOptions AgentOn(const PostgresServer& server) {
    ConnectOptions options = server.SocketConnectOptions(kCluster, kResource);
    options.user = "agent";
    options.connect_timeout = test_support::kHangTimeout;
    return options;
  }
  ConnectOptions Agent() const { return AgentOn(*server_); }
  // Without a name if there is none.
  Finding Found(const std::string& name) const {
    const auto findings = MakePostgres(Agent())->Probe().value().findings;
    const auto found = std::ranges::find(findings, name, &Finding::name);
    return found == findings.end() ? Finding{} : *found;
  }
  std::string Count(const std::string& table) const {
    return server_->Query("SELECT count(*) FROM " + table).value().at(0).at(0);
  }

  std::unique_ptr<PostgresServer> server_;
};

// The parameter is the SQLSTATE of the refusal.
class PostgresWithoutWal : public PostgresManaged,
                           public testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Refusals, PostgresWithoutWal, testing::Values("0A000", "55000", "42501"));

TEST_P(PostgresWithoutWal, BranchesWorkAndPositionsAreRefused) {
  Create();
  Admin(test_support::RefuseWalFunctionsSql(GetParam()));
  const auto resource = MakePostgres(Agent());
  const auto finish = Finisher(Agent());
  const std::vector<Statement> statements = {{.sql = "INSERT INTO t SELECT count(*), 0 FROM t"}};
  for (const bool announced : {false, true}) {
    const auto session = Work(Agent());
    ASSERT_NE(session, nullptr);
    if (announced) session->Announce(statements, /*prepare=*/true);
    const Gid gid = NewGid();
    Start(*session, gid);
    Execute(*session, statements[0].sql);
    const Evidence evidence = PrepareYes(*session);
    EXPECT_TRUE(session->Rollback()) << "the session has survived its reset";
    EXPECT_EQ(finish->LookUp({{.gid = gid}}).value().at(0).evidence, evidence + " app=holds");
    EXPECT_EQ(finish->Recover().value().at(0).evidence, evidence);
    EXPECT_EQ(finish->FinishAll({{Decision::kCommit, gid, evidence}}).at(0).finish, Finish::kDone);
    EXPECT_EQ(finish->Commit(gid, evidence, JournalState::kNothing).finish, Finish::kDone);
    EXPECT_EQ(finish->Rollback(gid, evidence).finish, Finish::kHeuristicCommit);
  }
  EXPECT_EQ(Count("t"), "2");

  EXPECT_THAT(Found("WAL position").remedy, HasSubstr("backup points"));
  const Status position = resource->Position(test_support::kHangTimeout).status();
  EXPECT_EQ(position.code(), Code::kFailedPrecondition);
  EXPECT_THAT(position.message(), HasSubstr("backup point"));
  const auto replica = MakePostgresReplica(Agent(), Agent());
  for (const auto& place : {replica->Written(), replica->Replayed()}) {
    EXPECT_TRUE(std::get<ReplicaProblem>(place).needs_operator);
    EXPECT_THAT(std::get<ReplicaProblem>(place).found, HasSubstr("no WAL position"));
  }
}

TEST_F(PostgresManaged, ALostVoteWhoseXidIsReusedIsNeverDone) {
  Create();
  Admin(test_support::RefuseWalFunctionsSql("42501"));
  const Gid kept = NewGid();
  const Evidence of_kept = Prepared(kept, 1, Agent());
  const auto standby = server_->MakeStandby().value();
  ASSERT_TRUE(standby->WaitCaughtUp(*server_).ok());
  ASSERT_TRUE(standby->Promote().ok());
  const Gid lost = NewGid();
  const Evidence of_lost = Prepared(lost, 2, Agent());
  const auto finish = Finisher(AgentOn(*standby));
  EXPECT_EQ(finish->Commit(lost, of_lost, JournalState::kWill).finish, Finish::kHeuristicRollback);

  for (int key = 10; key < 20; ++key) {
    ASSERT_TRUE(standby->Execute("INSERT INTO t VALUES (" + std::to_string(key) + ", 0)").ok());
  }
  for (const char* holder : {"", " app=holds", " app=finishes"}) {
    const Evidence evidence = of_lost + holder;
    EXPECT_EQ(finish->Commit(lost, evidence, JournalState::kDone).finish, Finish::kHazard)
        << holder;
    const auto inspected = MakePostgres(AgentOn(*standby))
                               ->Inspect({.branches = {{lost, evidence, JournalState::kDone}},
                                          .limit = test_support::kHangTimeout});
    EXPECT_EQ(inspected.value().at(0).found, branch::Found::kUnknown) << holder;
  }
  EXPECT_EQ(finish->Commit(kept, of_kept, JournalState::kNothing).finish, Finish::kDone);
}

TEST_F(PostgresManaged, RemediesArePossibleOnTheService) {
  Create({.max_prepared_transactions = 0, .settings = {{"fsync", "off"}}});
  Admin("CREATE ROLE rds_superuser");
  const Finding finding = Found("max_prepared_transactions");
  EXPECT_TRUE(finding.fatal);
  EXPECT_THAT(finding.remedy, HasSubstr("parameter group"));
  EXPECT_THAT(finding.sql, testing::IsEmpty());
  Admin("CREATE FUNCTION public.aurora_version() RETURNS int LANGUAGE sql AS 'SELECT 1'");
  EXPECT_TRUE(Found("fsync").fatal);
  Admin(test_support::kAuroraVersionSql);
  EXPECT_EQ(Found("fsync").name, "");
  EXPECT_EQ(Found("WAL position").value, "not available");
}

TEST_F(PostgresManaged, ASessionPreparesOnlyWhatTheAgentCanFinish) {
  Create();
  const std::string user = R"(Odd'\%s)";
  const std::string grant = "GRANT shop TO \"" + user + '"';
  Admin("CREATE ROLE shop; CREATE ROLE \"" + user + '"');
  const auto prepare = [&](const std::string& database) {
    const Kind& kind = *FindKind("postgresql");
    BranchStatements steps = kind.statements(NewGid());
    kind.require_finishable({user, MakePostgres(Agent())->Identity().value()}, &steps);
    return server_->Execute("BEGIN; SET LOCAL ROLE shop; " + steps.prepare.at(0) + "; " +
                                steps.prepare.at(1) + "; " + steps.prepare.at(2),
                            database);
  };
  EXPECT_THAT(prepare("bank").message(), HasSubstr(grant));
  Admin(grant);
  EXPECT_THAT(prepare("postgres").message(), HasSubstr("in database postgres"));
  EXPECT_EQ(Count("pg_prepared_xacts"), "0");
  EXPECT_TRUE(prepare("bank").ok());
  EXPECT_EQ(Count("pg_prepared_xacts"), "1");
}

}  // namespace
}  // namespace assent::adapters
