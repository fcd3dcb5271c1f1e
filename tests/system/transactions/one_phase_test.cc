// One-phase commit on a real PostgreSQL, with each component killed at each step.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>

#include <csignal>
#include <future>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "client/pqxx.h"
#include "tests/support/monitoring/scrape.h"
#include "tests/support/process/stop_point.h"
#include "tests/system/system_fixture.h"

namespace assent::system_tests::one_phase {
namespace {

using client::Outcome;
using test_support::kHangTimeout;
using test_support::WaitUntil;

class OnePhaseTest : public SystemTest {
 protected:
  // An application's connection. Its hooks run once, around the statements of a one-phase commit.
  struct Application {
    pqxx::connection connection{House().postgres().Url()};
    pqxx::nontransaction work{connection};
    std::map<std::string, std::function<void()>> hooks;
    std::string ended_with;
    client::AppSession session{static_cast<uint64_t>(connection.backendpid()),
                               [this](const std::string& sql) { return Run(sql); }};

    std::string Run(const std::string& sql) {
      const bool commits = sql.ends_with("; COMMIT");
      if (commits || sql.starts_with("COMMIT PREPARED"))
        ended_with = commits ? "one phase" : "two phases";
      if (commits) Reach("granted");
      const pqxx::result result = work.exec(sql);
      if (commits) Reach("committed");
      if (sql.find("'@'") != std::string::npos) Reach("checked");
      return result.empty() ? "" : result[0][0].c_str();
    }
    void Reach(const std::string& step) {
      if (const auto hook = hooks.extract(step)) hook.mapped()();
    }
  };

  client::Transaction Write(client::BeginOptions options = {}) {
    static int number = 0;
    id_ = "one" + std::to_string(++number);
    options.branches = {{Deployment::kPostgresResource, app_.session}};
    options.one_phase = true;
    client::Transaction transaction = client_.Begin(options).value();
    app_.work.exec("INSERT INTO kept VALUES ('" + id_ + "')");
    return transaction;
  }
  static client::CommitResult End(client::Transaction& transaction) {
    return transaction.Commit({.retry_for = kHangTimeout});
  }

  // The first transactions verify the session, and make the leader announce one-phase gtrids.
  void WarmUp() {
    ASSERT_TRUE(
        WaitUntil([&] { return Write().Commit().committed() && app_.ended_with == "one phase"; }));
    ASSERT_TRUE(WaitUntil([] {
      return Metric("assent_transactions_in_flight") + Metric("assent_transactions_unfinished") ==
             0;
    }));
    app_.ended_with.clear();
  }
  static double Metric(const std::string& name) {
    return test_support::Scrape::From(House().coordinator().http_endpoint()).value().Sum(name);
  }
  static void Restart(test_support::ServerProcess& server,
                      const test_support::Environment& with = {}) {
    server.Kill9();
    ASSERT_TRUE(server.Start(with).ok());
  }
  void Kill(const std::string& victim) {
    if (victim == "coordinator") return Restart(House().coordinator());
    if (victim == "agent") return Restart(House().postgres_agent());
    if (victim == "database") {
      House().postgres().Kill9();
      ASSERT_TRUE(House().postgres().Start().ok());
      return;
    }
    const std::string sql = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = " +
                            std::to_string(app_.session.connection_id());
    ASSERT_TRUE(WaitUntil([&] { return House().postgres().Query(sql)->empty(); }));
  }
  Outcome CommitAcrossReusedXid();

  Application app_;
  client::Client client_ = Coordinators();
  std::string id_;
};

struct Crash {
  std::string step;
  std::string victim;
  Outcome outcome;
};
void PrintTo(const Crash& crash, std::ostream* out) { *out << crash.step << "_" << crash.victim; }

class OnePhaseCrash : public OnePhaseTest, public testing::WithParamInterface<Crash> {};

TEST_P(OnePhaseCrash, TheOutcomeMatchesTheDatabase) {
  const Crash& crash = GetParam();
  WarmUp();
  client::Transaction transaction = Write();
  app_.hooks[crash.step] = [&] {
    // Makes the xid durable, so that the outcome does not depend on its reuse.
    ASSERT_TRUE(House().postgres().Execute("CHECKPOINT").ok());
    Kill(crash.victim);
    if (crash.step == "committed") throw std::runtime_error("the reply was lost");
  };
  const client::CommitResult result = End(transaction);
  ASSERT_TRUE(app_.hooks.empty());
  EXPECT_EQ(result.outcome, crash.outcome) << result.ToString();
  EXPECT_EQ(InPostgres(id_), crash.outcome != Outcome::kAborted);
  EXPECT_EQ(transaction.Rollback(kHangTimeout).outcome, crash.outcome);
  EXPECT_TRUE(
      WaitUntil([&] { return client_.OutcomeOf(transaction.gtrid()).outcome == crash.outcome; }));
  if (result.aborted()) {
    EXPECT_TRUE(result.abort.retryable()) << result.ToString();
  }
  EXPECT_EQ(House().WaitNothingPrepared(kHangTimeout).value(), 0);
}

INSTANTIATE_TEST_SUITE_P(
    Each, OnePhaseCrash,
    testing::ValuesIn<std::vector<Crash>>({{"checked", "coordinator", Outcome::kAborted},
                                           {"checked", "agent", Outcome::kCommitted},
                                           {"checked", "database", Outcome::kAborted},
                                           {"checked", "session", Outcome::kAborted},
                                           {"granted", "coordinator", Outcome::kCommitted},
                                           {"granted", "agent", Outcome::kCommitted},
                                           {"granted", "database", Outcome::kAborted},
                                           {"granted", "session", Outcome::kAborted},
                                           {"committed", "coordinator", Outcome::kCommitted},
                                           {"committed", "agent", Outcome::kCommitted},
                                           {"committed", "database", Outcome::kUnknown},
                                           {"committed", "session", Outcome::kCommitted}}),
    testing::PrintToStringParamName());

#if defined(ASSENT_FAILPOINTS)
TEST_F(OnePhaseTest, TheCoordinatorDiesAtItsOwnSteps) {
  for (const bool granted : {false, true}) {
    test_support::StopPoint stop(granted ? "coord.one_phase.before_log"
                                         : "coord.one_phase.before_grant");
    Restart(House().coordinator(), stop.Env());
    std::map<std::string, std::pair<std::string, Outcome>> ends;  // By gtrid.
    std::atomic<bool> killed = false;
    auto load = std::async(std::launch::async, [&] {
      while (!killed) {
        client::Transaction transaction = Write();
        ends[transaction.gtrid()] = {id_, End(transaction).outcome};
      }
    });
    EXPECT_TRUE(stop.WaitReached(kHangTimeout).ok());
    killed = true;
    Restart(House().coordinator());
    load.get();
    for (const auto& [gtrid, end] : ends) {
      EXPECT_EQ(end.second, InPostgres(end.first) ? Outcome::kCommitted : Outcome::kAborted);
      EXPECT_THAT(client_.OutcomeOf(gtrid).outcome,
                  testing::AnyOf(end.second, granted ? Outcome::kUnknown : end.second));
    }
  }
}

TEST_F(OnePhaseTest, TrustingAReusedXidIsCaught) {
  Restart(House().postgres_agent(), {{"ASSENT_MUTANT", "one_phase_trusts_reused_id"}});
  EXPECT_EQ(CommitAcrossReusedXid(), Outcome::kCommitted);
  Restart(House().postgres_agent());
}
#endif

// A backend crashes after the grant, which keeps the server's start time. The transaction has
// written no WAL, so other transactions get its xid again, and commit.
Outcome OnePhaseTest::CommitAcrossReusedXid() {
  auto& postgres = House().postgres();
  WarmUp();
  for (bool reused = false;;) {
    Application app;
    const client::BeginOptions options{.branches = {{Deployment::kPostgresResource, app.session}},
                                       .one_phase = true};
    EXPECT_TRUE(WaitUntil([&] { return client_.Begin(options)->Commit().committed(); }));
    client::Transaction transaction = client_.Begin(options).value();
    app.hooks["granted"] = [&] {
      const auto xid = app.work.exec("SELECT pg_current_xact_id()")[0][0].as<uint64_t>();
      pqxx::connection other(postgres.Url());
      House().postgres_agent().Signal(SIGSTOP);
      kill(app.connection.backendpid(), SIGKILL);
      WaitUntil([&, pid = other.backendpid()] {
        return kill(pid, 0) != 0 && postgres.Execute("SELECT").ok();
      });
      for (uint64_t next = 0; next < xid; reused = next == xid)
        next = std::stoull(postgres.Query("SELECT pg_current_xact_id()")->at(0).at(0));
      House().postgres_agent().Signal(SIGCONT);
    };
    const Outcome outcome = End(transaction).outcome;
    if (reused || HasFailure())
      return outcome;  // A background process may have logged a later xid.
  }
}

TEST_F(OnePhaseTest, AReusedXidProvesNothing) {
  EXPECT_EQ(CommitAcrossReusedXid(), Outcome::kUnknown);
  EXPECT_TRUE(House().coordinator().Logged("one_phase_unprovable"));
}

TEST_F(OnePhaseTest, ALaterLeaderTrustsNeitherAnotherTimelineNorAReportAgainstTheOwner) {
  WarmUp();
  const client::Transaction transaction = Write();
  const std::string gid = transaction.app_branches().front().gid();
  Restart(House().coordinator());
  const auto leader = v1::TransactionService::NewStub(
      grpc::CreateChannel(House().coordinator().endpoint(), grpc::InsecureChannelCredentials()));
  v1::CommitRequest request;
  v1::CommitReply reply;
  const auto commit = [&] {
    grpc::ClientContext context;
    return leader->Commit(&context, request, &reply).ok();
  };
  request.set_gtrid(transaction.gtrid());
  request.set_local_commit(v1::LOCAL_COMMIT_SENT);
  request.add_tickets()->set_gid(gid);
  request.mutable_tickets(0)->set_evidence(
      House()
          .postgres()
          .Query("SELECT format('xid=999999@1 sys=%s db=%s tli=9', system_identifier, oid) FROM "
                 "pg_control_system(), pg_database WHERE datname = current_database()")
          ->at(0)
          .at(0));
  EXPECT_TRUE(WaitUntil([&] { return commit() && reply.one_phase() == v1::ONE_PHASE_UNPROVABLE; }));
  EXPECT_TRUE(WaitUntil(
      [] { return House().coordinator().Log().find("another timeline") != std::string::npos; }));

  request.add_finished(gid);
  ASSERT_TRUE(WaitUntil([&] { return commit() && reply.outcome() == v1::OUTCOME_COMMITTED; }));
  request.set_local_commit(v1::LOCAL_COMMIT_NEVER);
  ASSERT_TRUE(commit());
  EXPECT_EQ(reply.outcome(), v1::OUTCOME_ABORTED);
}

TEST_F(OnePhaseTest, TheLeaderLearnsTheOutcomeOfASilentApplicationAndLogsIt) {
  WarmUp();
  client::Transaction transaction = Write({.label = "silent"});
  app_.hooks["granted"] = [&] { EXPECT_TRUE(client_.OutcomeOf(transaction.gtrid()).unknown()); };
  app_.hooks["committed"] = [&] {
    EXPECT_TRUE(WaitUntil([] { return Metric("assent_transactions_in_flight") == 0; }));
    House().coordinator().Terminate();
    Restart(House().coordinator());
    EXPECT_TRUE(client_.OutcomeOf(transaction.gtrid()).committed());
  };
  EXPECT_TRUE(End(transaction).committed());
  EXPECT_TRUE(app_.hooks.empty());
}

TEST_F(OnePhaseTest, ASessionThatLostItsTransactionDoesNotReportSuccess) {
  WarmUp();
  client::Transaction transaction = Write();
  app_.hooks["granted"] = [&] { app_.work.exec("ROLLBACK"); };
  EXPECT_TRUE(End(transaction).aborted());
  EXPECT_FALSE(InPostgres(id_));
}

TEST_F(OnePhaseTest, TheDeadlineStillHolds) {
  WarmUp();
  client::Transaction transaction = Write({.timeout = std::chrono::milliseconds(50)});
  ASSERT_TRUE(client_.Resolve(transaction.gtrid(), kHangTimeout).aborted());
  EXPECT_EQ(End(transaction).abort.cause, client::AbortCause::kDeadlinePassed);
  EXPECT_TRUE(app_.work.exec("SELECT FROM kept WHERE id = '" + id_ + "'").empty());
}

TEST_F(OnePhaseTest, AKeyALockOrAnotherWriterNeedsTwoPhases) {
  WarmUp();
  const auto phases = [&](client::Transaction transaction,
                          const std::function<bool(client::Transaction&)>& more) {
    app_.ended_with.clear();
    return more(transaction) && End(transaction).committed() ? app_.ended_with : "failed";
  };
  EXPECT_EQ(phases(Write({.client_key = id_}), [](auto&) { return true; }), "two phases");
  EXPECT_EQ(phases(Write(), [](auto& own) { return own.Lock("a").ok(); }), "two phases");
  // Another process knows only the gtrid, so the leader has to decline.
  const auto stranger = [&](auto& own) { return client_.Join({own.gtrid(), own.remaining()}); };
  EXPECT_EQ(phases(Write(), [&](auto& own) { return stranger(own).Lock("b").ok(); }), "two phases");
  EXPECT_EQ(phases(Write(),
                   [&](auto& own) {
                     auto joined = stranger(own);
                     return InsertInMariadb(joined, id_).ok();
                   }),
            "two phases");
  EXPECT_TRUE(InMariadb(id_));
}

TEST_F(OnePhaseTest, UnderLibpqxxACommitIsDurableAndDeferredChecksApply) {
  WarmUp();
  ASSERT_TRUE(
      House()
          .postgres()
          .Execute("CREATE TABLE checked (id int UNIQUE DEFERRABLE INITIALLY DEFERRED); CREATE "
                   "TABLE seen (setting text);"
                   "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT "
                   "INTO seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;"
                   "CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON checked INITIALLY DEFERRED "
                   "FOR EACH ROW WHEN (NEW.id = 2) EXECUTE FUNCTION note()")
          .ok());
  pqxx::connection connection(House().postgres().Url());
  pqxx::nontransaction(connection).exec("SET synchronous_commit = off");
  const client::PqxxSession session(connection);
  const auto insert = [&](int id) {
    return client_.Run({.branches = {{Deployment::kPostgresResource, session}}, .one_phase = true},
                       [&](auto&) {
                         session->exec("INSERT INTO checked VALUES (" + std::to_string(id) + ")");
                         return Ok();
                       });
  };
  ASSERT_TRUE(insert(1).committed());
  ASSERT_TRUE(insert(2).committed());
  EXPECT_EQ(House().postgres().Query("TABLE seen").value(), test_support::Rows{{"on"}});
  const client::RunResult duplicate = insert(2);
  EXPECT_EQ(duplicate.abort.database_code, "23505") << duplicate.ToString();
  EXPECT_EQ(duplicate.attempts, 1);
  EXPECT_TRUE(insert(3).committed());
}

}  // namespace
}  // namespace assent::system_tests::one_phase
