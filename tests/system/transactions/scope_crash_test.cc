// A promoted scope on real databases, with each component killed at each step.
#include <future>

#include "tests/support/process/stop_point.h"
#include "tests/support/wait.h"
#include "tests/system/transactions/scope_fixture.h"

namespace assent::system_tests::scope_crash {
namespace {

using client::Outcome;
using test_support::kHangTimeout;
using test_support::WaitUntil;

// The database that the scope uses first, the step, and the victim.
using Crash = std::tuple<Database, std::string, std::string>;

class ScopeCrashTest : public ScopeFixture, public testing::WithParamInterface<Crash> {
 protected:
  static Database First() { return std::get<0>(GetParam()); }
  static const std::string& Step() { return std::get<1>(GetParam()); }
  static const std::string& Victim() { return std::get<2>(GetParam()); }

  static void Restart(test_support::ServerProcess& server,
                      const test_support::Environment& with = {}) {
    server.Kill9();
    ASSERT_TRUE(server.Start(with).ok());
  }
  // Returns when the coordinator and both agents serve.
  static void AwaitService() {
    ASSERT_TRUE(WaitUntil([] {
      auto transaction = Coordinators().Begin();
      return transaction.ok() && InsertInPostgres(*transaction, "probe").ok() &&
             InsertInMariadb(*transaction, "probe").ok();
    }));
  }
  void Kill() {
    const bool postgres = First() == Database::kPostgres;
    if (Victim() == "coordinator") return Restart(House().coordinator());
    if (Victim() == "agent")
      return Restart(postgres ? House().postgres_agent() : House().mariadb_agent());
    if (Victim() == "session") {
      const std::string id =
          std::to_string(postgres ? app_->pg.connection_id() : app_->my.connection_id());
      ASSERT_TRUE(
          (postgres ? House().postgres().Execute("SELECT pg_terminate_backend(" + id + ", 60000)")
                    : House().mariadb().Execute("KILL " + id))
              .ok());
    } else if (postgres) {
      House().postgres().Kill9();
      ASSERT_TRUE(House().postgres().Start().ok());
    } else {
      House().mariadb().Kill9();
      ASSERT_TRUE(House().mariadb().Start().ok());
    }
  }
  void Reach(const std::string& step) {
    if (Step() == step) Kill();
  }

  // The coordinator has registered the promoted session, and has not replied.
  client::WorkStatus PromoteAcrossTheCrash(client::Scope& scope) {
    test_support::StopPoint stop("coord.begin.before_reply");
    Restart(House().coordinator(), stop.Env());
    auto promoted = std::async(std::launch::async, [&] { return Use(scope, OtherThan(First())); });
    // A promotion gives up after 2 s, which may precede the agents' return.
    if (stop.WaitReached(std::chrono::seconds(10)).ok()) Kill();
    stop.Release();
    return promoted.get();
  }

  Outcome Transfer() {
    client::Scope scope = Coordinators().BeginScope();
    EXPECT_TRUE(Insert(scope, First()).ok());
    Reach("local");
    if (Step() == "local" && Victim() == "coordinator") AwaitService();
    if (Step() == "registered") (void)PromoteAcrossTheCrash(scope);
    if (Insert(scope, OtherThan(First())).ok()) {
      client::Transaction* global = scope.Promote().value();
      Reach("promoted");
      const bool prepared = global->Prepare().ok();
      Reach("prepared");
      if (prepared) (void)global->Decide(kHangTimeout);
      Reach("decided");
    }
    const client::CommitResult result = scope.Commit();
    EXPECT_FALSE(result.atomicity_violated || result.heuristic) << result.ToString();
    return result.outcome;
  }
};

TEST_P(ScopeCrashTest, BothDatabasesMatchTheOutcome) {
  AwaitService();
  const Outcome outcome = Transfer();
  const bool lost_work = Victim() == "session" || Victim() == "database";
  if (Step() == "decided" || (Step() == "local" && Victim() == "coordinator")) {
    EXPECT_EQ(outcome, Outcome::kCommitted);
  } else if (lost_work && Step() != "prepared") {
    EXPECT_EQ(outcome, Outcome::kAborted);
  }
  ASSERT_THAT(outcome, testing::AnyOf(Outcome::kCommitted, Outcome::kAborted));
  ASSERT_EQ(House().WaitNothingPrepared(kHangTimeout).value(), 0);
  EXPECT_EQ(Kept(Database::kPostgres), outcome == Outcome::kCommitted);
  EXPECT_EQ(Kept(Database::kMariadb), outcome == Outcome::kCommitted);
}

INSTANTIATE_TEST_SUITE_P(
    Steps, ScopeCrashTest,
    testing::Combine(testing::Values(Database::kPostgres, Database::kMariadb),
                     testing::Values("local", "registered", "promoted", "prepared", "decided"),
                     testing::Values("coordinator", "agent", "database", "session")),
    [](const testing::TestParamInfo<Crash>& crash) {
      return testing::PrintToString(std::get<0>(crash.param)) + "_" + std::get<1>(crash.param) +
             "_" + std::get<2>(crash.param);
    });

}  // namespace
}  // namespace assent::system_tests::scope_crash
