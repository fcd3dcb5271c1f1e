// Parallel commit on real databases, with the leader killed at each step.
#include <gmock/gmock.h>

#include <future>

#include "client/pqxx.h"
#include "tests/support/scrape.h"
#include "tests/support/stop_point.h"
#include "tests/system/ctl_fixture.h"

namespace assent::system_tests::parallel {
namespace {

using client::Outcome;
using test_support::kHangTimeout;
using test_support::StopPoint;

class ParallelTest : public CtlTest {
 protected:
  static void SetUpTestSuite() { StartHouse({.mariadb_settings = {{"witness", "true"}}}); }

  static void Restart(test_support::ServerProcess& server,
                      const test_support::Environment& with = {}) {
    server.Kill9();
    ASSERT_TRUE(server.Start(with).ok());
  }

  std::future<client::CommitResult> StartCommit() {
    EXPECT_TRUE(test_support::WaitUntil([&] {
      auto begun = client_.Begin({.protocol = client::Protocol::kParallel});
      if (!begun.ok()) return false;
      id_ = begun->gtrid().substr(begun->gtrid().size() - 17);
      transaction_ = std::make_unique<client::Transaction>(*std::move(begun));
      return InsertInPostgres(*transaction_, id_).ok() && InsertInMariadb(*transaction_, id_).ok();
    }));
    return std::async(std::launch::async, [this] {
      return transaction_->Commit(
          {.ack = client::Acknowledgement::kDecided, .retry_for = kHangTimeout});
    });
  }

  void ExpectEverywhere(Outcome outcome) {
    EXPECT_EQ(client_.Resolve(transaction_->gtrid(), kHangTimeout).outcome, outcome);
    EXPECT_EQ(House().WaitNothingPrepared(kHangTimeout).value(), 0);
    EXPECT_EQ(InPostgres(id_), outcome == Outcome::kCommitted);
    EXPECT_EQ(InMariadb(id_), outcome == Outcome::kCommitted);
    EXPECT_TRUE(test_support::WaitUntil([] {
      return test_support::Scrape::From(House().coordinator().http_endpoint())
                 .value()
                 .Sum("assent_transactions_unfinished") == 0;
    }));
  }

  client::Client client_ = Coordinators();
  std::unique_ptr<client::Transaction> transaction_;
  std::string id_;
};

TEST_F(ParallelTest, AnImplicitCommitSurvivesTheLeaderAndTheAgents) {
  for (const bool agents_too : {false, true}) {
    // The first visit proposes STAGE, and the second DECIDE-C.
    const StopPoint stop("coord.propose.before", 2);
    Restart(House().coordinator(), stop.Env());
    auto result = StartCommit();
    ASSERT_TRUE(stop.WaitReached(kHangTimeout).ok());
    House().coordinator().Kill9();
    EXPECT_EQ(PreparedNow(), 2);
    if (agents_too) {
      House().postgres_agent().Kill9();
      House().mariadb_agent().Kill9();
    }
    ASSERT_TRUE(House().coordinator().Start().ok());
    if (agents_too) {
      EXPECT_TRUE(client_.OutcomeOf(transaction_->gtrid()).unknown());
      ASSERT_TRUE(House().postgres_agent().Start().ok());
      ASSERT_TRUE(House().mariadb_agent().Start().ok());
    }
    EXPECT_TRUE(result.get().committed());
    ExpectEverywhere(Outcome::kCommitted);
  }
}

TEST_F(ParallelTest, AnOperatorCanGiveUpAVoteThatNeverArrives) {
  const StopPoint stop("coord.propose.before", 2);
  Restart(House().coordinator(), stop.Env());
  auto result = StartCommit();
  ASSERT_TRUE(stop.WaitReached(kHangTimeout).ok());
  House().mariadb_agent().Kill9();
  Restart(House().coordinator());
  const std::string resolve =
      "resolve " + transaction_->gtrid() + " --rollback --yes --reason lost";
  EXPECT_THAT(Ctl(resolve).output, testing::HasSubstr("may have received COMMITTED"));
  EXPECT_THAT(Ctl(resolve + " --known-outcome").output, testing::HasSubstr("abort is proposed"));
  EXPECT_TRUE(test_support::WaitUntil([] { return PreparedNow() == 1; }));
  ASSERT_TRUE(House().mariadb_agent().Start().ok());
  ExpectEverywhere(Outcome::kAborted);
}

TEST_F(ParallelTest, AStagedTransactionWithAnUnpreparedBranchAborts) {
  const StopPoint stop("agent.prepare.before");
  Restart(House().mariadb_agent(), stop.Env());
  auto result = StartCommit();
  ASSERT_TRUE(stop.WaitReached(kHangTimeout).ok());
  ASSERT_TRUE(test_support::WaitUntil([] { return PreparedNow() == 1; }));
  Restart(House().coordinator());
  Restart(House().mariadb_agent());
  EXPECT_TRUE(result.get().aborted());
  ExpectEverywhere(Outcome::kAborted);
}

TEST_F(ParallelTest, TheOutcomeMatchesTheDatabasesAfterACrashAtEachStep) {
  for (const char* step :
       {"coord.propose.before", "coord.prepare.after_send", "coord.vote.received",
        "coord.reply.after", "coord.apply.before", "coord.commit.after_send"}) {
    SCOPED_TRACE(step);
    const StopPoint stop(step);
    Restart(House().coordinator(), stop.Env());
    auto result = StartCommit();
    ASSERT_TRUE(stop.WaitReached(kHangTimeout).ok());
    Restart(House().coordinator());
    const Outcome outcome = result.get().outcome;
    EXPECT_NE(outcome, Outcome::kUnknown);
    ExpectEverywhere(outcome);
  }
}

TEST_F(ParallelTest, RefusesAnApplicationsConnection) {
  pqxx::connection connection(House().postgres().Url());
  const client::PqxxSession session(connection);
  const auto begun = client_.Begin({.branches = {{Deployment::kPostgresResource, session}},
                                    .protocol = client::Protocol::kParallel});
  EXPECT_THAT(begun.status().message(),
              testing::HasSubstr("parallel commit does not support app-held"));
}

}  // namespace
}  // namespace assent::system_tests::parallel
