// Local-first transactions of libassent on real databases.
#include <grpcpp/grpcpp.h>

#include <set>
#include <thread>

#include "assent/v1/branch_service.grpc.pb.h"
#include "tests/support/wait.h"
#include "tests/system/transactions/scope_fixture.h"

namespace assent::system_tests::scope {
namespace {

using client::Outcome;
using client::Scope;
using test_support::WaitUntil;
using testing::HasSubstr;

// The parameter is the database that the scope uses first.
class ScopeTest : public ScopeFixture, public testing::WithParamInterface<Database> {
 protected:
  static Database First() { return GetParam(); }
  static Database Second() { return OtherThan(GetParam()); }
};
INSTANTIATE_TEST_SUITE_P(First, ScopeTest, testing::Values(Database::kPostgres, Database::kMariadb),
                         testing::PrintToStringParamName());

TEST_P(ScopeTest, OneDatabaseNeedsNoCoordinator) {
  const client::Client client = Disconnected();
  for (const bool commit : {true, false}) {
    NextId();
    Scope scope = client.BeginScope();
    ASSERT_TRUE(Insert(scope, First()).ok());
    ASSERT_TRUE(Use(scope, First()).ok());
    Execute(First(), "DELETE FROM kept WHERE id = ''");
    EXPECT_FALSE(Kept(First()));
    const client::CommitResult result = commit ? scope.Commit() : scope.Rollback();
    EXPECT_EQ(result.outcome, commit ? Outcome::kCommitted : Outcome::kAborted)
        << result.ToString();
    EXPECT_EQ(Kept(First()), commit);
    EXPECT_FALSE(scope.promoted());
    EXPECT_EQ(scope.Rollback().outcome, result.outcome);
    EXPECT_EQ(Use(scope, First()).status().code(), Code::kFailedPrecondition);
  }
  EXPECT_TRUE(client.BeginScope().Commit().committed());
}

TEST_P(ScopeTest, DestructorRollsBack) {
  for (const bool promote : {false, true}) {
    Scope scope = Coordinators().BeginScope();
    ASSERT_TRUE(Insert(scope, First()).ok());
    if (promote) ASSERT_TRUE(Insert(scope, Second()).ok());
  }
  EXPECT_FALSE(Kept(First()));
  EXPECT_FALSE(Kept(Second()));
}

// From the second transaction on, the sessions vote for themselves.
TEST_P(ScopeTest, SecondDatabasePromotesTheScope) {
  const client::Client client = Coordinators();
  for (const bool commit : {false, true, true, false, true}) {
    NextId();
    Scope scope = client.BeginScope();
    ASSERT_TRUE(Insert(scope, First()).ok());
    const client::WorkStatus second = Insert(scope, Second());
    ASSERT_TRUE(second.ok()) << second.status().ToString();
    EXPECT_TRUE(scope.promoted());
    const client::CommitResult result = commit ? scope.Commit() : scope.Rollback();
    EXPECT_EQ(result.outcome, commit ? Outcome::kCommitted : Outcome::kAborted)
        << result.ToString();
    EXPECT_EQ(Kept(First()), commit);
    EXPECT_EQ(Kept(Second()), commit);
  }
  EXPECT_EQ(PreparedNow(), 0);
  EXPECT_TRUE(
      WaitUntil([] { return House().mariadb().Query("SELECT 1 FROM assent_names")->empty(); }));
}

TEST_P(ScopeTest, PromotionSurvivesARollbackToAnEarlierSavepoint) {
  Scope scope = Coordinators().BeginScope();
  ASSERT_TRUE(Insert(scope, First()).ok());
  Execute(First(), "SAVEPOINT s");
  ASSERT_TRUE(Insert(scope, Second()).ok());
  Execute(First(), "ROLLBACK TO SAVEPOINT s");
  const client::CommitResult result = scope.Commit();
  EXPECT_TRUE(result.committed()) << result.ToString();
  EXPECT_TRUE(Kept(First()) && Kept(Second()));
}

TEST_P(ScopeTest, PassingTheContextOnPromotesTheScope) {
  for (const bool service_fails : {false, true}) {
    NextId();
    Scope scope = Coordinators().BeginScope();
    ASSERT_TRUE(Insert(scope, First()).ok());
    const client::TransactionContext context = scope.Promote().value()->context();
    (void)Coordinators().RunJoin(
        context, {}, [&](client::Transaction& joined) -> Result<std::string> {
          EXPECT_TRUE(
              (Second() == Database::kPostgres ? InsertInPostgres : InsertInMariadb)(joined, id_)
                  .ok());
          if (service_fails) return Aborted("out of stock");
          return std::string();
        });
    EXPECT_EQ(scope.Commit().committed(), !service_fails);
    EXPECT_EQ(Kept(First()), !service_fails);
    EXPECT_EQ(Kept(Second()), !service_fails);
  }
}

TEST_P(ScopeTest, SessionsAddedAfterThePromotionAreEnlisted) {
  Scope scope = Coordinators().BeginScope();
  ASSERT_TRUE(scope.Promote().ok());
  ASSERT_TRUE(Insert(scope, First()).ok());
  ASSERT_TRUE(Insert(scope, Second()).ok());
  EXPECT_TRUE(scope.Commit().committed());
  EXPECT_TRUE(Kept(First()) && Kept(Second()));
}

TEST_P(ScopeTest, FailedPromotionPreventsTheCommit) {
  const client::Client client = Disconnected();
  Scope scope = client.BeginScope();
  ASSERT_TRUE(Insert(scope, First()).ok());
  const client::WorkStatus second = Insert(scope, Second());
  ASSERT_FALSE(second.ok());
  EXPECT_TRUE(second.error().retryable()) << second.status().ToString();
  const client::CommitResult result = scope.Commit();
  EXPECT_TRUE(result.aborted() && result.abort.retryable()) << result.ToString();
  EXPECT_FALSE(Kept(First()));

  Scope next = client.BeginScope();
  ASSERT_TRUE(Insert(next, First()).ok());
  EXPECT_TRUE(next.Commit().committed());
}

TEST_P(ScopeTest, CaughtErrorPreventsTheLocalCommit) {
  Scope scope = Disconnected().BeginScope();
  ASSERT_TRUE(Insert(scope, First()).ok());
  EXPECT_ANY_THROW(Execute(First(), "SELECT * FROM missing"));
  const client::CommitResult result = scope.Commit();
  EXPECT_TRUE(result.aborted() && !result.atomicity_violated) << result.ToString();
  EXPECT_FALSE(Kept(First()));
}

TEST_P(ScopeTest, ExpiredScopeDoesNotCommit) {
  const auto timeout = std::chrono::milliseconds(1);
  Scope scope = Disconnected().BeginScope({.timeout = timeout});
  (void)Insert(scope, First());
  ASSERT_TRUE(WaitUntil([&] { return !Use(scope, First()).ok(); }));
  EXPECT_EQ(scope.Commit().abort.cause, client::AbortCause::kDeadlinePassed);
  EXPECT_FALSE(Kept(First()));
}

class PostgresScopeTest : public ScopeFixture {
 protected:
  // A session without guards, which counts its round trips.
  client::AppSession Plain() {
    return {static_cast<uint64_t>(app_->postgres.backendpid()), [this](const std::string& sql) {
              ++round_trips_;
              const pqxx::result result = pqxx::nontransaction(app_->postgres).exec(sql);
              if (loses_reply_) throw std::runtime_error("server closed the connection");
              return result.empty() ? std::string() : std::string(result[0][0].c_str());
            }};
  }
  Scope BeginOn(const client::AppSession& session) {
    Scope scope = Coordinators().BeginScope();
    EXPECT_TRUE(scope.Use(Deployment::kPostgresResource, session, client::Dialect::kPostgres).ok());
    return scope;
  }

  int round_trips_ = 0;
  bool loses_reply_ = false;
};

TEST_F(PostgresScopeTest, ReadTakesNoExtraRoundTripAndNoTransactionId) {
  const client::AppSession session = Plain();
  Scope scope = BeginOn(session);
  std::string xid = "unread";
  ASSERT_TRUE(session.Execute("SELECT pg_current_xact_id_if_assigned()", &xid).ok());
  EXPECT_EQ(xid, "");
  EXPECT_TRUE(scope.Commit().committed());
  EXPECT_EQ(round_trips_, 3);
}

TEST_F(PostgresScopeTest, NotifyAndTemporaryTablesWorkOnlyWhileLocal) {
  for (const char* sql : {"NOTIFY jobs", "CREATE TEMPORARY TABLE t (n int) ON COMMIT DROP"}) {
    for (const bool promote : {false, true}) {
      NextId();
      Scope scope = Coordinators().BeginScope();
      ASSERT_TRUE(Insert(scope, Database::kPostgres).ok());
      Execute(Database::kPostgres, sql);
      if (promote) ASSERT_TRUE(Insert(scope, Database::kMariadb).ok());
      EXPECT_EQ(scope.Commit().outcome, promote ? Outcome::kAborted : Outcome::kCommitted) << sql;
      EXPECT_EQ(Kept(Database::kPostgres), !promote);
      EXPECT_FALSE(Kept(Database::kMariadb));
    }
  }
}

TEST_F(PostgresScopeTest, LostReplyToTheLocalCommitIsUnknown) {
  const client::AppSession session = Plain();
  Scope scope = BeginOn(session);
  ASSERT_TRUE(session.Execute("INSERT INTO kept VALUES ('" + id_ + "')").ok());
  loses_reply_ = true;
  EXPECT_EQ(scope.Commit().outcome, Outcome::kUnknown);
  EXPECT_TRUE(Kept(Database::kPostgres));
}

TEST_F(PostgresScopeTest, CommitInSqlTextIsAViolation) {
  const client::AppSession session = Plain();
  for (const bool promote : {false, true}) {
    NextId();
    Scope scope = BeginOn(session);
    if (promote) ASSERT_TRUE(Insert(scope, Database::kMariadb).ok());
    ASSERT_TRUE(session.Execute("COMMIT; BEGIN").ok());
    const client::CommitResult result = scope.Commit();
    EXPECT_TRUE(result.atomicity_violated) << result.ToString();
    EXPECT_FALSE(Kept(Database::kMariadb));
  }
}

TEST_F(PostgresScopeTest, RollbackInSqlTextFailsThePromotion) {
  Scope scope = Coordinators().BeginScope();
  ASSERT_TRUE(Insert(scope, Database::kPostgres).ok());
  Execute(Database::kPostgres, "ROLLBACK");
  EXPECT_FALSE(Insert(scope, Database::kMariadb).ok());
  EXPECT_FALSE(scope.Commit().committed());
  EXPECT_FALSE(Kept(Database::kPostgres) || Kept(Database::kMariadb));
}

TEST_F(PostgresScopeTest, AsynchronousSessionIsPromotedOnTheCallingThread) {
  const client::AppSession plain = Plain();
  std::set<std::thread::id> threads;
  std::string told;
  const auto start = [&](const std::string& sql) {
    threads.insert(std::this_thread::get_id());
    return plain.Execute(sql, &told);
  };
  Scope scope = BeginOn({plain.connection_id(), start, [&] { return told; }});
  ASSERT_TRUE(Insert(scope, Database::kMariadb).ok());
  EXPECT_TRUE(scope.Commit().committed());
  EXPECT_THAT(threads, testing::ElementsAre(std::this_thread::get_id()));
}

TEST_F(PostgresScopeTest, BadMemberIsRefusedWithTheRemedy) {
  const client::AppSession silent(1, [](const std::string&) { FAIL() << "nothing is sent"; });
  const auto refusal = [](const std::string& resource, const client::AppSession& session,
                          std::optional<client::Dialect> dialect) {
    Scope scope = Coordinators().BeginScope();
    const std::string message = scope.Use(resource, session, dialect).status().message();
    EXPECT_TRUE(scope.Commit().aborted());
    return message;
  };
  EXPECT_THAT(refusal("x','y", silent, client::Dialect::kMysql), HasSubstr("'x','y' must match"));
  EXPECT_THAT(refusal("orders", silent, {}), HasSubstr("pass its Dialect"));
  EXPECT_THAT(refusal("orders", silent, client::Dialect::kPostgres), HasSubstr("first field"));
}

TEST_F(PostgresScopeTest, SerializableTransactionRefusesAPromotedBranch) {
  const client::Transaction serializable =
      Coordinators().Begin({.isolation = client::TransactionIsolation::kSerializable}).value();
  v1::EnlistRequest request;
  request.set_gtrid(serializable.gtrid());
  request.set_resource(Deployment::kPostgresResource);
  request.set_open_id("1");
  request.mutable_app_held()->set_promoted(true);
  grpc::ClientContext context;
  v1::EnlistReply reply;
  const auto channel =
      grpc::CreateChannel(House().postgres_agent().endpoint(), grpc::InsecureChannelCredentials());
  EXPECT_THAT(
      v1::BranchService::NewStub(channel)->Enlist(&context, request, &reply).error_message(),
      HasSubstr("earlier reads were not tracked"));
}

// The agent would recreate a missing table at any moment, so this one lacks a column.
TEST_F(PostgresScopeTest, UnusableNamesTableFailsOnlyThePromotion) {
  ASSERT_TRUE(House().mariadb().Execute("ALTER TABLE assent_names RENAME COLUMN gid TO away").ok());
  Scope scope = Coordinators().BeginScope();
  ASSERT_TRUE(Insert(scope, Database::kMariadb).ok());
  EXPECT_THAT(Insert(scope, Database::kPostgres).status().message(), HasSubstr("assentctl doctor"));
  EXPECT_TRUE(scope.Commit().aborted());
  EXPECT_FALSE(Kept(Database::kMariadb));
  ASSERT_TRUE(House().mariadb().Execute("ALTER TABLE assent_names RENAME COLUMN away TO gid").ok());
}

}  // namespace
}  // namespace assent::system_tests::scope
