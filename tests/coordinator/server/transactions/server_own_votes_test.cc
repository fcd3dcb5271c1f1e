// When a session's own vote needs a position (docs/internals/protocols.md 5.1).
#include "tests/coordinator/server/driver_fixture.h"

namespace assent::coordinator {
namespace {

constexpr char kPostgresEvidence[] = "xid=7 sys=1 db=2 tli=3 app=finishes run=r1";

class OwnVotesTest : public DriverTest {
 protected:
  void Serve(const std::string& kind, bool synchronous, bool session_positions) {
    log_.Append(1, codec_.Encode(RecordSetRaised{kRecordSet}));
    Boot();
    AgentHello hello{.agent_id = "agent",
                     .incarnation = 1,
                     .resources = {{.name = "db", .kind = kind, .identity = "i", .server = "s"}},
                     .peer = "test",
                     .configured = {"db"}};
    hello.checks_history = true;
    agent_ = Dial(std::move(hello));
    Pass(std::chrono::seconds(3));  // The leader first waits for other agents.
    for (size_t answered = 0; answered < agent_->told.history_checks.size(); ++answered) {
      AgentInput input;
      input.histories = {{.request = agent_->told.history_checks[answered].request,
                          .resource = "db",
                          .identity = "i",
                          .same_database = true,
                          .server = "s",
                          .now = {.run = "r1"},
                          .synchronous = synchronous,
                          .session_positions = session_positions}};
      Say(*agent_, std::move(input));
    }
    ASSERT_TRUE(Describe("r1").verified) << "no generation has started";
  }

  BegunBranch Describe(const std::string& run) {
    return TryBeginWith({{"db", EndedBy(Finisher::kApp), {.text = "m", .run = run}}})
        ->branches.at(0);
  }

  // Whether the transaction commits without the agent's vote.
  bool Counts(const std::string& evidence, const std::string& position) {
    gid_ = BeginWith({{"db", EndedBy(Finisher::kApp)}}).at(0);
    const auto commit =
        Commit(gid_.gtrid, false, {{.gid = gid_, .evidence = evidence, .position = position}});
    return commit.answered() && commit->outcome == Outcome::kCommitted;
  }

  std::shared_ptr<FakeAgent> agent_;
  Gid gid_;
};

TEST_F(OwnVotesTest, OnlyEvidenceOfTheCurrentGenerationVerifiesASession) {
  Serve("postgresql", true, true);
  EXPECT_TRUE(Describe("r1").session_positions);
  EXPECT_FALSE(Describe("r0").verified);
  EXPECT_FALSE(Describe("").verified);
}

TEST_F(OwnVotesTest, WithoutAStandbyNoPositionIsNeeded) {
  Serve("postgresql", false, false);
  EXPECT_TRUE(Counts(kPostgresEvidence, ""));
}

TEST_F(OwnVotesTest, WithAStandbyOnlyAVoteWithAPositionCounts) {
  Serve("postgresql", true, true);
  EXPECT_TRUE(Counts(kPostgresEvidence, "0/10"));
  for (const char* position : {"", "malformed"}) {
    EXPECT_FALSE(Counts(kPostgresEvidence, position));
    EXPECT_TRUE(agent_->ToldToPrepare(gid_));
  }
  EXPECT_FALSE(Counts("xid=7 sys=1 db=2 tli=3 app=finishes run=r0", "0/10"));
}

TEST_F(OwnVotesTest, EvidenceOfAReleasedAgentDoesNotReplaceThePosition) {
  Serve("postgresql", true, true);
  const auto released = Dial({.agent_id = "released",
                              .incarnation = 2,
                              .resources = agent_->hello.resources,
                              .peer = "test"});
  ASSERT_TRUE(std::holds_alternative<AgentWelcome>(released->welcome.value()));
  EXPECT_FALSE(Counts("xid=7 sys=1 db=2 tli=3 app=finishes", ""));
}

TEST_F(OwnVotesTest, StandbyIsRememberedWhileNoAgentIsConnected) {
  Serve("postgresql", true, true);
  Disconnect(*agent_);
  EXPECT_FALSE(Counts(kPostgresEvidence, ""));
  EXPECT_TRUE(Counts(kPostgresEvidence, "0/10"));
}

// A one-phase gtrid that can't be used would only lose presumed abort.
TEST_F(OwnVotesTest, NoOnePhaseGtridIsIssuedWithAStandby) {
  Serve("postgresql", true, true);
  for (int attempt = 0; attempt < 2; ++attempt) {  // The first would only announce such gtrids.
    Pending<BeginAnswer> begun;
    driver_->Post(
        BeginCall{.branches = {{"db", EndedBy(Finisher::kApp), {.text = "m", .tells = true}}},
                  .reply = begun.reply(),
                  .one_phase = true});
    Pump();
    EXPECT_FALSE(begun->one_phase);
  }
}

TEST_F(OwnVotesTest, MariadbPositionIsLoggedInTheEvidence) {
  Serve("mariadb", true, true);
  EXPECT_FALSE(Counts("id=i gtid=0-4- app=finishes run=r1", ""));
  EXPECT_FALSE(Counts("id=i gtid=0-4- app=finishes run=r1", "read-only"));
  ASSERT_TRUE(Counts("id=i gtid=0-4- app=finishes run=r1", "gtid=0-4-19"));
  EXPECT_EQ(Get(gid_.gtrid)->branches.at(0).evidence, "id=i gtid=0-4-19 app=finishes");
}

TEST_F(OwnVotesTest, VoteFromAReadOnlyServerDoesNotCountWhileNoAgentServes) {
  Serve("mariadb", true, true);
  Disconnect(*agent_);
  EXPECT_FALSE(Counts("id=i gtid=0-4- app=finishes run=r1", "read-only"));
  EXPECT_TRUE(Counts("id=i gtid=0-4- app=finishes run=r1", "gtid=0-4-19"));
}

TEST_F(OwnVotesTest, MysqlAlwaysNeedsAPosition) {
  Serve("mysql", false, true);
  const std::string evidence = std::string("uuid=") + kUuid + " app=finishes run=r1";
  EXPECT_FALSE(Counts(evidence, ""));
  EXPECT_TRUE(Counts(evidence, "gtid="));
}

TEST_F(OwnVotesTest, MysqlWithAsynchronousGtidsLeavesTheVoteToTheAgent) {
  Serve("mysql", false, false);
  EXPECT_FALSE(Counts(std::string("uuid=") + kUuid + " app=finishes run=r1",
                      std::string("gtid=") + kUuid + ":1-5"));
}

}  // namespace
}  // namespace assent::coordinator
