// BeginOptions::local_first on real databases. scope_test.cc covers what it shares with Scope.
#include <functional>
#include <map>
#include <thread>

#include "tests/system/transactions/scope_fixture.h"

namespace assent::system_tests::local_first {
namespace {

using client::Transaction;
using testing::HasSubstr;

// The parameter is the database that the transaction uses first.
class LocalFirstTest : public ScopeFixture, public testing::WithParamInterface<Database> {
 protected:
  static Database First() { return GetParam(); }
  static Database Second() { return OtherThan(GetParam()); }

  client::PlannedBranch Own(Database database) const {
    if (database == Database::kPostgres) return {Deployment::kPostgresResource, app_->pg};
    return {Deployment::kMariadbResource, app_->my};
  }
  client::BeginOptions OnFirst() const { return {.branches = {Own(First())}, .local_first = true}; }
  void Write(Database database) { Execute(database, "INSERT INTO kept VALUES ('" + id_ + "')"); }
  Status EnlistAndWrite(Transaction& transaction, Database database) {
    const client::PlannedBranch own = Own(database);
    const auto branch =
        transaction.Enlist(Coordinators().Agents().value(), own.resource, *own.session);
    if (branch.ok()) Write(database);
    return branch.status();
  }
};
INSTANTIATE_TEST_SUITE_P(First, LocalFirstTest,
                         testing::Values(Database::kPostgres, Database::kMariadb),
                         testing::PrintToStringParamName());

TEST_P(LocalFirstTest, RunOnOneDatabaseNeedsNoCoordinator) {
  for (const bool succeeds : {true, false}) {
    NextId();
    const client::RunResult result = Disconnected().Run(OnFirst(), [&](Transaction&) {
      Write(First());
      return succeeds ? Ok() : Aborted("no stock");
    });
    EXPECT_EQ(result.committed(), succeeds) << result.ToString();
    EXPECT_EQ(result.aborted(), !succeeds);
    EXPECT_EQ(result.gtrid, "");
    EXPECT_EQ(Kept(First()), succeeds);
  }
}

TEST_P(LocalFirstTest, EachWayOfPromotionKeepsTheEarlierWork) {
  const std::map<std::string, std::function<bool(Transaction&)>> ways = {
      {"gtrid", [](Transaction& one) { return !one.gtrid().empty(); }},
      {"context", [](Transaction& one) { return !one.context().gtrid().empty(); }},
      {"prepare", [](Transaction& one) { return one.Prepare().ok(); }},
      {"session", [&](Transaction& one) { return EnlistAndWrite(one, Second()).ok(); }},
      {"agent", [&](Transaction& one) {
         return (Second() == Database::kPostgres ? InsertInPostgres : InsertInMariadb)(one, id_)
             .ok();
       }}};
  for (const auto& [name, promote] : ways) {
    for (const bool commit : {true, false}) {
      SCOPED_TRACE(name);
      NextId();
      Transaction transaction = Coordinators().Begin(OnFirst()).value();
      Write(First());
      ASSERT_TRUE(transaction.local());
      ASSERT_TRUE(promote(transaction));
      EXPECT_FALSE(transaction.local());
      const client::CommitResult result = commit ? transaction.Commit() : transaction.Rollback();
      EXPECT_EQ(result.committed(), commit) << result.ToString();
      EXPECT_EQ(Coordinators().OutcomeOf(transaction.gtrid()).outcome, result.outcome);
      EXPECT_EQ(Kept(First()), commit);
      EXPECT_EQ(Kept(Second()), commit && (name == "session" || name == "agent"));
    }
  }
}

TEST_P(LocalFirstTest, ContextThatCannotBeIssuedPreventsTheCommit) {
  Transaction transaction = Disconnected().Begin(OnFirst()).value();
  Write(First());
  EXPECT_FALSE(client::TransactionContext::Parse(transaction.context().ToString()).ok());
  const client::CommitResult result = transaction.Commit();
  EXPECT_TRUE(result.aborted() && result.abort.retryable()) << result.ToString();
  EXPECT_FALSE(Kept(First()));
}

TEST_P(LocalFirstTest, EndedTransactionIsNotPromoted) {
  Transaction transaction = Coordinators().Begin({.local_first = true}).value();
  ASSERT_TRUE(EnlistAndWrite(transaction, First()).ok());
  ASSERT_TRUE(transaction.Decide().committed());
  EXPECT_EQ(transaction.gtrid(), "");
  EXPECT_EQ(EnlistAndWrite(transaction, Second()).code(), Code::kFailedPrecondition);
  EXPECT_TRUE(transaction.Rollback().committed());
  EXPECT_TRUE(Kept(First()));
}

TEST_P(LocalFirstTest, AnotherThreadMayEnlistOnlyAfterThePromotion) {
  for (const bool promoted : {true, false}) {
    NextId();
    Transaction transaction = Coordinators().Begin(OnFirst()).value();
    Write(First());
    if (promoted) ASSERT_NE(transaction.gtrid(), "");
    Status status;
    std::thread([&] { status = EnlistAndWrite(transaction, Second()); }).join();
    if (!promoted) EXPECT_THAT(status.message(), HasSubstr("call gtrid() before"));
    EXPECT_EQ(transaction.Commit().committed(), promoted);
    EXPECT_EQ(Kept(First()), promoted);
    EXPECT_EQ(Kept(Second()), promoted);
  }
}

TEST_P(LocalFirstTest, DeclaredNeedsGiveAnOrdinaryBegin) {
  std::vector<client::BeginOptions> all(3, OnFirst());
  all[0].client_key = id_;
  all[1].isolation = client::TransactionIsolation::kSerializable;
  all[2].branches.push_back(Own(Second()));
  for (const client::BeginOptions& options : all) {
    EXPECT_FALSE(Coordinators().Begin(options).value().local());
  }
}

}  // namespace
}  // namespace assent::system_tests::local_first
