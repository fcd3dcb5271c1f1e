// Branches that began as local transactions (docs/internals/promotion.md).
#include "adapters/common/promotion.h"

#include <algorithm>
#include <future>

#include "adapters/common/branch_statements.h"
#include "adapters/mysql/crash/local_recovery.h"
#include "base/random.h"
#include "tests/adapters/contract/contract_fixture.h"

namespace assent::adapters::contract {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class Promoting : public Contract {
 protected:
  struct Member {
    std::unique_ptr<AppSession> session;
    std::string name{};
    AppHeldBranch branch{};
    BranchStatements statements{};
    std::string token{};

    // Sends statements as a client does.
    bool Send(std::vector<std::string> list) const {
      for (std::string& sql : list) {
        if (const size_t at = sql.find("{}"); at != std::string::npos) sql.replace(at, 2, token);
      }
      return session->Run(list);
    }
    bool Prepare() const {
      const std::string& check = statements.steps.marker_check;
      return (check.empty() || !statements.mark.empty() || Send({check})) &&
             Send(statements.prepare);
    }
    std::string Xid() const { return LocalXaLiteral(name, kResource); }
  };

  void SetUp() override {
    Contract::SetUp();
    if (IsSkipped() || !IsXa()) return;
    // The probe creates the table only on a server that is fit to serve.
    Sql("SET GLOBAL innodb_flush_log_at_trx_commit = 1, sync_binlog = 1");
    ASSERT_TRUE(resource().Probe().ok());
  }
  void TearDown() override {
    Contract::TearDown();
    if (!IsSkipped() && IsXa())
      Sql("SET GLOBAL innodb_flush_log_at_trx_commit = 2, sync_binlog = 0");
  }
  static bool IsXa() { return server().kind().needs_local_name; }

  // Begins a local transaction that increments the row.
  Member BeginLocal(int id = 1) {
    Member member{.session = server().Connect()};
    if (IsXa()) member.name = RandomUuid();
    std::erase(member.name, '-');
    EXPECT_TRUE(member.session->Run(IsXa() ? "XA START " + member.Xid() : "BEGIN"));
    EXPECT_TRUE(member.session->Run(Fill(Increment(id))));
    return member;
  }
  static void Promote(Member* member, bool marked = false) {
    member->branch = {
        .gid = NewGid(), .connection_id = member->session->id(), .local_name = member->name};
    BranchTerms terms{.remaining = std::chrono::minutes(1),
                      .tells = true,
                      .promotion = Promotion{member->name, server().Options().database}};
    if (marked) terms.mark = SessionMark{"mark-1", member->branch.connection_id};
    member->statements = StatementsFor(server().kind(), member->branch.gid, terms);
    const BranchStatements& statements = member->statements;
    EXPECT_THAT(statements.begin, IsEmpty());
    if (!statements.mark.empty()) EXPECT_TRUE(member->session->Run(statements.mark));
    for (const std::string& sql : statements.steps.promote) {
      const std::optional<std::string> value = member->session->FirstValue(sql);
      ASSERT_TRUE(value) << sql;
      member->token = *value;
    }
  }
  Member PromotedAndPrepared(int id = 1) {
    Member member = BeginLocal(id);
    Promote(&member);
    EXPECT_TRUE(member.Prepare());
    return member;
  }

  std::vector<Gid> Listed() {
    std::vector<Gid> gids;
    const std::vector<PreparedBranch> listed = Finisher()->Recover().value();
    for (const PreparedBranch& one : listed) gids.push_back(one.gid);
    return gids;
  }
  Evidence Vote(const Member& member) {
    const PrepareAnswer vote = Finisher()->LookUp({member.branch}).value().at(0);
    EXPECT_EQ(vote.vote, Vote::kYes) << vote;
    return vote.evidence;
  }
  Finish EndByAgent(Decision decision, const Gid& gid, const Evidence& evidence) {
    const auto finish = Finisher();
    return Settled([&] { return finish->End({decision, gid, evidence}); }).finish;
  }
  size_t NameRows() { return Query("SELECT name FROM assent_names").size(); }
};
INSTANTIATE_TEST_SUITE_P(Servers, Promoting, testing::ValuesIn(ServersUnderTest()), NameOf);

TEST_P(Promoting, SessionFinishesWorkFromBeforeAndAfterThePromotion) {
  int expected = 0;
  for (const bool marked : {false, true}) {
    for (const bool commit : {true, false}) {
      Member member = BeginLocal();
      Promote(&member, marked);
      ASSERT_TRUE(member.Send({Fill(Increment())}));
      ASSERT_TRUE(member.Prepare());
      EXPECT_THAT(Listed(), UnorderedElementsAre(member.branch.gid));
      const BranchSteps& steps = member.statements.steps;
      ASSERT_TRUE(member.Send(commit ? steps.commit : steps.rollback));
      expected += commit ? 2 : 0;
      EXPECT_EQ(N(), expected);
    }
  }
  Member member = BeginLocal();
  Promote(&member);
  EXPECT_TRUE(member.Send(member.statements.abandon));
  EXPECT_EQ(N(), expected);
}

TEST_P(Promoting, AgentFinishesTheBranchByItsGid) {
  const Member committed = PromotedAndPrepared(1);
  const Member aborted = PromotedAndPrepared(2);
  EXPECT_EQ(EndByAgent(Decision::kCommit, committed.branch.gid, Vote(committed)), Finish::kDone);
  EXPECT_EQ(EndByAgent(Decision::kAbort, aborted.branch.gid, Vote(aborted)), Finish::kDone);
  EXPECT_EQ(N(1), 1);
  EXPECT_EQ(N(2), 0);
}

TEST_P(Promoting, NewAgentRecoversABacklogAfterADatabaseCrash) {
  std::vector<Gid> gids;
  for (int id = 1; id <= 3; ++id) gids.push_back(PromotedAndPrepared(id).branch.gid);
  server().Kill9();
  ASSERT_TRUE(server().Start().ok());

  const auto restarted = Make(server().Options());
  const auto finish = Finisher(*restarted);
  std::vector<FinishOrder> orders;
  const std::vector<PreparedBranch> listed = finish->Recover().value();
  for (const PreparedBranch& one : listed) {
    orders.push_back(
        {one.gid == gids[1] ? Decision::kAbort : Decision::kCommit, one.gid, one.evidence});
  }
  ASSERT_EQ(orders.size(), 3u);
  EXPECT_TRUE(test_support::WaitUntil([&] {
    (void)finish->FinishAll(orders);
    return PreparedCount() == 0;
  }));
  EXPECT_EQ(std::vector({N(1), N(2), N(3)}), std::vector({1, 0, 1}));
}

TEST_P(Promoting, RollbackToAnEarlierSavepointKeepsTheBranch) {
  for (const bool marked : {false, true}) {
    Member member = BeginLocal();
    ASSERT_TRUE(member.Send({"SAVEPOINT s"}));
    Promote(&member, marked);
    ASSERT_TRUE(member.Send({Fill(Increment(2)), "ROLLBACK TO SAVEPOINT s"}));
    ASSERT_TRUE(member.Prepare());
    EXPECT_EQ(EndByAgent(Decision::kCommit, member.branch.gid, Vote(member)), Finish::kDone);
  }
  EXPECT_EQ(N(1), 2);
  EXPECT_EQ(N(2), 0);
}

TEST_P(Promoting, LaterTransactionOfTheSessionIsNotPrepared) {
  for (const bool marked : {false, true}) {
    Member member = BeginLocal();
    Promote(&member, marked);
    ASSERT_TRUE(member.Send(member.statements.abandon));
    ASSERT_TRUE(member.Send({"BEGIN", Fill(Increment(2))}));
    EXPECT_FALSE(member.Prepare());
    EXPECT_EQ(PreparedCount(), 0u);
  }
}

TEST_P(Promoting, OnlyAPromotedSessionCanBeEnded) {
  const Member local = BeginLocal(1);
  Member promoted = BeginLocal(2);
  Promote(&promoted);
  const auto finish = Finisher();
  // MariaDB and MySQL require a suspect's transaction to be some seconds old.
  std::vector<branch::OpenSession> inside;
  ASSERT_TRUE(test_support::WaitUntil([&] {
    inside = finish->OpenSessions({promoted.branch}).value();
    std::erase_if(inside, [](const branch::OpenSession& one) { return !one.gid && !one.tagged; });
    return inside.size() == 1 && inside[0].id == promoted.branch.connection_id;
  }));
  EXPECT_TRUE(finish->EndSession(inside[0]).value());
  EXPECT_TRUE(test_support::WaitUntil([&] { return !promoted.session->Run("SELECT 1"); }));
  EXPECT_TRUE(local.Send({Fill(Increment(1))}));
}

class PromotingXa : public Promoting {
 protected:
  void SetUp() override {
    Promoting::SetUp();
    if (!IsSkipped() && !IsXa()) GTEST_SKIP() << "this database needs no local names";
  }
};
INSTANTIATE_TEST_SUITE_P(Servers, PromotingXa, testing::ValuesIn(ServersUnderTest()), NameOf);

TEST_P(PromotingXa, ScanDeletesOnlyCommittedNames) {
  const Member committed = PromotedAndPrepared(1);
  ASSERT_TRUE(committed.Send(committed.statements.steps.commit));
  const Member prepared = PromotedAndPrepared(2);
  Member open = BeginLocal(3);
  Promote(&open);
  Sql("INSERT INTO assent_names VALUES ('''; DROP TABLE {t}; -- ', 'not a gid')");
  EXPECT_GE(NameRows(), 2u);

  EXPECT_THAT(Listed(), UnorderedElementsAre(prepared.branch.gid));
  EXPECT_EQ(NameRows(), 0u);
  ASSERT_TRUE(open.Prepare());
  EXPECT_THAT(Listed(), UnorderedElementsAre(prepared.branch.gid, open.branch.gid));
  EXPECT_TRUE(prepared.Send(prepared.statements.steps.commit));
  EXPECT_TRUE(open.Send(open.statements.steps.commit));
  EXPECT_EQ(N(1) + N(2) + N(3), 3);
}

// A replica that filters the table has such a branch after a failover.
TEST_P(PromotingXa, BranchWithoutARowMakesAbsenceUnproven) {
  Member member = BeginLocal();
  Promote(&member);
  member.branch.finished_by_app = true;
  ASSERT_TRUE(member.Send({"XA END " + member.Xid(), "XA PREPARE " + member.Xid()}));
  const auto finish = Finisher();
  const Evidence evidence = finish->SessionEvidence(member.branch);

  const FinishAnswer answer = finish->Commit(member.branch.gid, evidence, JournalState::kNothing);
  EXPECT_EQ(answer.finish, Finish::kTransient) << answer;
  EXPECT_THAT(answer.detail, HasSubstr(member.Xid()));
  const auto inspected = resource().Inspect({.branches = {{member.branch.gid, evidence}}}).value();
  EXPECT_EQ(inspected.at(0).found, branch::Found::kUnknown);
  EXPECT_THAT(inspected.at(0).evidence, HasSubstr(member.Xid()));
  EXPECT_FALSE(resource().Inspect({.list_all = true}).ok());
  const auto reported = [&] {
    return std::ranges::any_of(resource().Probe().value().findings, [&](const Finding& one) {
      return one.urgent && one.value.find(member.Xid()) != std::string::npos;
    });
  };
  for (int scan = 0; scan < mysql::LocalRecovery::kScansBeforeReport; ++scan) {
    EXPECT_FALSE(!finish->SeenFindings().empty() || reported());
    ASSERT_TRUE(finish->Recover().ok());
  }
  EXPECT_TRUE(!finish->SeenFindings().empty() && reported());

  ASSERT_TRUE(member.Send(member.statements.steps.commit));
  EXPECT_EQ(EndByAgent(Decision::kCommit, member.branch.gid, evidence), Finish::kDone);
  ASSERT_TRUE(finish->Recover().ok());
  EXPECT_FALSE(!finish->SeenFindings().empty() || reported());
}

// The reply to the first Begin was lost, so two gids have the same local name.
TEST_P(PromotingXa, AbortOfAnotherGidWithTheSameNameLeavesTheBranch) {
  Member member = BeginLocal();
  const AppHeldBranch lost{
      .gid = NewGid(), .connection_id = member.session->id(), .local_name = member.name};
  const auto finish = Finisher();
  Promote(&member);
  ASSERT_TRUE(finish->OpenSessions({lost}).ok());
  ASSERT_TRUE(member.Prepare());

  const std::vector<branch::OpenSession> open = finish->OpenSessions({lost}).value();
  EXPECT_EQ(std::ranges::count(open, lost.gid, &branch::OpenSession::gid), 0);
  EXPECT_EQ(EndByAgent(Decision::kAbort, lost.gid, finish->SessionEvidence(lost)), Finish::kDone);
  EXPECT_THAT(Listed(), UnorderedElementsAre(member.branch.gid));
  EXPECT_TRUE(member.Send(member.statements.steps.commit));
  EXPECT_EQ(N(), 1);
}

TEST_P(PromotingXa, RollbackToASavepointDoesNotBlockOtherBranches) {
  Member first = BeginLocal(1);
  ASSERT_TRUE(first.Send({"SAVEPOINT s"}));
  Promote(&first);
  ASSERT_TRUE(first.Send({"ROLLBACK TO SAVEPOINT s"}));
  Member second = BeginLocal(2);
  ASSERT_TRUE(second.Send({"SET innodb_lock_wait_timeout = 1"}));
  Promote(&second);
  ASSERT_TRUE(second.Prepare());
  EXPECT_TRUE(second.Send(second.statements.steps.commit));
}

// The DDL waits for the branch, and a query of the table waits for the DDL.
TEST_P(PromotingXa, DecisionIsExecutedWhileDdlWaitsForTheTable) {
  Member member = PromotedAndPrepared();
  const Evidence evidence = WithLocalName(member.name, Vote(member));
  member.session.reset();
  ASSERT_TRUE(server().WaitUntilDetached());
  const auto ddl = server().Connect();
  auto optimized =
      std::async(std::launch::async, [&] { return ddl->Run("OPTIMIZE TABLE assent_names"); });
  EXPECT_TRUE(test_support::WaitUntil([&] {
    return !Query("SELECT 1 FROM information_schema.processlist WHERE info LIKE 'OPTIMIZE%'")
                .empty();
  }));

  const auto restarted = Make(server().Options());
  const auto finish = Finisher(*restarted);
  EXPECT_TRUE(finish->Recover().ok());
  const FinishAnswer answer =
      Settled([&] { return finish->Commit(member.branch.gid, evidence, JournalState::kNothing); });
  EXPECT_EQ(answer.finish, Finish::kDone) << answer;
  EXPECT_TRUE(optimized.get());
  EXPECT_EQ(N(), 1);
}

TEST_P(PromotingXa, BackupLockDoesNotBlockTheProbeOrTheScan) {
  const Member member = PromotedAndPrepared();
  ASSERT_TRUE(member.Send(member.statements.steps.commit));
  const auto backup = server().Connect();
  ASSERT_TRUE(backup->Run("FLUSH TABLES WITH READ LOCK"));
  EXPECT_TRUE(resource().Probe().ok());
  const auto finish = Finisher();
  EXPECT_TRUE(finish->Recover().ok());
  EXPECT_TRUE(finish->Recover().ok()) << "the session is lost";
  EXPECT_TRUE(backup->Run("UNLOCK TABLES"));
}

TEST_P(PromotingXa, ManualSqlUsesTheLocalName) {
  const Member member = PromotedAndPrepared();
  const auto inspected = resource().Inspect({.branches = {{member.branch.gid, ""}}}).value();
  EXPECT_TRUE(branch::IsPrepared(inspected.at(0).found));
  EXPECT_THAT(inspected.at(0).evidence, HasSubstr(member.Xid()));
  const PreparedBranch listed = Finisher()->Recover().value().at(0);
  EXPECT_TRUE(member.Send({ManualSqlOf(server().kind(), listed.gid, listed.evidence).commit}));
  EXPECT_EQ(N(), 1);
}

}  // namespace
}  // namespace assent::adapters::contract
