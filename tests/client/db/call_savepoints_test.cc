// A rollback to a savepoint across a call to another service, on real databases.
#include <future>

#include "tests/client/db/calls_fixture.h"

namespace assent::client {
namespace {

using testing::HasSubstr;

class CallSavepointsTest : public CallsTest {
 protected:
  // The service writes to the database that the caller does not use.
  void CallService(Transaction& caller, const std::string& resource, const std::string& id) {
    EXPECT_TRUE(Call(caller, service_, Sql(service_, resource, Insert(id))).ok());
  }
  void ExpectRefusal(Transaction& transaction, const std::string& words) {
    const CommitResult result = transaction.Commit();
    EXPECT_THAT(result, IsAborted());
    EXPECT_THAT(result.ToString(), HasSubstr(words));
    EXPECT_EQ(Kept(), "|");
  }
  Transaction OnPostgres() { return client_.Begin({.branches = {{"bank_pg", pg_}}}).value(); }
  Transaction OnMariadb() { return client_.Begin({.branches = {{"bank_my", my_}}}).value(); }

  static constexpr char kCrossed[] = "precedes a call";
};

TEST_F(CallSavepointsTest, RollbackAcrossACallAbortsOnPostgres) {
  for (const bool calls_again : {false, true}) {
    Transaction transaction = OnPostgres();
    pg_->exec("SAVEPOINT payout");
    CallService(transaction, "bank_my", "a");
    pg_->exec("ROLLBACK TO payout");
    if (calls_again) CallService(transaction, "bank_my", "b");
    ExpectRefusal(transaction, kCrossed);
  }
}

TEST_F(CallSavepointsTest, OtherSavepointsCommitOnPostgres) {
  Transaction transaction = OnPostgres();
  pg_->exec("SAVEPOINT kept");
  CallService(transaction, "bank_my", "a");
  pg_->exec("RELEASE kept");
  {
    pqxx::subtransaction undone(*pg_);
    undone.exec(Insert("b"));
  }
  CallService(transaction, "bank_my", "c");
  pg_->exec(Insert("d"));
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_TRUE(test_support::WaitUntil([&] { return service_.lent == 0; }));
  EXPECT_EQ(Kept(), "d|ac");
}

TEST_F(CallSavepointsTest, CallInsideAnUndoneSubtransactionAborts) {
  Transaction transaction = OnPostgres();
  {
    pqxx::subtransaction payout(*pg_);
    payout.exec(Insert("b"));
    // libpqxx 7 lets only the subtransaction run statements.
    if (PQXX_VERSION_MAJOR == 6) {
      CallService(transaction, "bank_my", "a");
    } else {
      EXPECT_FALSE(transaction.StartCall().ok());
    }
  }
  ExpectRefusal(transaction, PQXX_VERSION_MAJOR == 6 ? kCrossed : "end it before StartCall");
}

TEST_F(CallSavepointsTest, CallFromAnotherThreadThanTheSessionsIsRefused) {
  Transaction transaction = OnPostgres();
  pg_->exec(Insert("a"));
  EXPECT_FALSE(std::async(std::launch::async, [&] { return transaction.StartCall().ok(); }).get());
  ExpectRefusal(transaction, "call StartCall on that thread");
}

TEST_F(CallSavepointsTest, RollbackOfALocalTransactionAcrossACallAbortsOnMariadb) {
  Transaction transaction = OnMariadb();
  my_->setAutoCommit(false);
  CallService(transaction, "bank_pg", "a");
  my_->rollback();
  ExpectRefusal(transaction, kCrossed);
}

TEST_F(CallSavepointsTest, AnySpellingOfARollbackAcrossACallAbortsOnMariadb) {
  for (const char* rollback : {"/* tag */ ROLLBACK TO `before call`", "ROLLBACK TO `before call`",
                               "EXECUTE IMMEDIATE 'ROLLBACK TO `before call`'"}) {
    Transaction transaction = OnMariadb();
    Read(*my_, "SAVEPOINT `before call`");
    CallService(transaction, "bank_pg", "a");
    Read(*my_, "SAVEPOINT `after call`");
    Read(*my_, rollback);
    ExpectRefusal(transaction, kCrossed);
  }
}

TEST_F(CallSavepointsTest, OtherSavepointsCommitOnMariadb) {
  Transaction transaction = OnMariadb();
  Read(*my_, "SAVEPOINT kept");
  CallService(transaction, "bank_pg", "a");
  Read(*my_, "SAVEPOINT undone");
  Read(*my_, Insert("b"));
  Read(*my_, "ROLLBACK TO undone");
  Read(*my_, Insert("c"));
  EXPECT_THAT(transaction.Commit(), IsCommitted());
  EXPECT_TRUE(test_support::WaitUntil([&] { return service_.lent == 0; }));
  EXPECT_EQ(Kept(), "a|c");
}

TEST_F(CallSavepointsTest, RollbackAcrossACallAbortsInAScope) {
  Scope scope = client_.BeginScope();
  ASSERT_TRUE(scope.Use("bank_pg", pg_).ok());
  pg_->exec("SAVEPOINT payout");
  Transaction& transaction = *scope.Promote().value();
  CallService(transaction, "bank_my", "a");
  pg_->exec("ROLLBACK TO payout");
  ExpectRefusal(transaction, kCrossed);
}

TEST_F(CallSavepointsTest, RollbackAcrossACallAbortsInACalledService) {
  Service inner;
  for (const bool on_postgres : {true, false}) {
    const std::string own = on_postgres ? "bank_pg" : "bank_my";
    Transaction root = client_.Begin().value();
    (void)Call(root, service_, [&](ServedCall& call) {
      service_.Run(call, own, "SAVEPOINT payout");
      (void)Call(call, inner, Sql(inner, on_postgres ? "bank_my" : "bank_pg", Insert("a")));
      return service_.Run(call, own, "ROLLBACK TO payout");
    });
    ExpectRefusal(root, kCrossed);
    EXPECT_TRUE(test_support::WaitUntil([&] { return service_.lent + inner.lent == 0; }));
  }
}

TEST_F(CallSavepointsTest, UndoneCallMayContainAFailedCall) {
  Service inner;
  const auto passes_on = [&](const std::string& id) {
    return Call(root_, service_, [&](ServedCall& call) {
      service_.Run(call, "bank_pg", "SELECT 1");
      (void)Call(call, inner,
                 [](ServedCall&) -> Result<std::string> { return NotFound("no item"); });
      return service_.Run(call, "bank_pg", Insert(id));
    });
  };
  EXPECT_TRUE(passes_on("a").ok());
  EXPECT_TRUE(passes_on("a").undone);
  EXPECT_TRUE(passes_on("b").ok());
  EXPECT_THAT(root_.Commit(), IsCommitted());
  EXPECT_TRUE(test_support::WaitUntil([&] { return service_.lent == 0; }));
  EXPECT_EQ(Kept(), "ab|");
}

}  // namespace
}  // namespace assent::client
