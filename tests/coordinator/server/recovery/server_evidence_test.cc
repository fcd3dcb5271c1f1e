// How the leader collects, keeps and releases the evidence about a lost decision.
#include <gmock/gmock.h>

#include "tests/coordinator/server/driver_fixture.h"

namespace assent::coordinator {
namespace {

using testing::HasSubstr;

class EvidenceTest : public DriverTest {
 protected:
  using Fact = link::BranchFact::Kind;
  struct Site {
    std::shared_ptr<FakeAgent> link;
    std::vector<Gid> prepared;
    std::vector<link::BranchFact> facts;
    bool new_journal = false;
    bool host_crashed = false;
  };

  EvidenceTest() {
    log_.Append(1, codec_.Encode(RecordSetRaised{kRecordSet}));
    Boot();
    lost_ = Begin();
    lost_.incarnation = kIncarnation + 1;
    giver_ = {lost_, {.resource = "giver", .branch = 0, .attempt = 1}};
    taker_ = {lost_, {.resource = "taker", .branch = 1, .attempt = 1}};
    Join("giver-1", "giver");
    Join("taker-1", "taker").prepared = {taker_};
  }
  Site& Join(const std::string& id, const std::string& resource, bool reports = true) {
    sites_[id].link = Dial({.agent_id = id,
                            .incarnation = 1,
                            .resources = {{resource, "postgresql", resource, "test"}},
                            .peer = "test",
                            .inspects = true,
                            .reports_journal = reports});
    return sites_[id];
  }
  void AnswerQuestions(Site& site) {
    for (const link::InspectAsked& asked : std::exchange(site.link->told.inspects, {})) {
      link::Inspected told{.request = asked.request};
      if (asked.journal) {
        told.journal = {
            .facts = site.facts, .commits = {.from = {lost_}}, .attempts = {.from = {lost_}}};
        if (site.new_journal) told.journal = link::JournalReport{};
        if (site.host_crashed) told.journal.commits = {};
      } else {
        for (const Gid& gid : site.prepared) {
          told.branches.push_back({.gid = gid, .found = branch::Found::kPrepared});
        }
      }
      Say(*site.link, {.inspected = {told}});
    }
  }
  template <typename A, typename Call>
  Pending<A> Invoke(Call call) {
    Pending<A> pending;
    call.reply = pending.reply();
    driver_->Post(std::move(call));
    Pump();
    for (int round = 0; round < 2; ++round) {
      for (auto& [id, site] : sites_) AnswerQuestions(site);
    }
    return pending;
  }
  // Checks that orphans and in-doubt agree.
  Advice Advised() {
    Advice advice = Invoke<OrphansAnswer>(OrphansCall{})->orphans.at(0).advice;
    auto shown = Invoke<InDoubtAnswer>(InDoubtCall{.gtrid = lost_, .inspect = true});
    EXPECT_EQ(shown->transactions.at(0).advice.kind, advice.kind);
    return advice;
  }
  Pending<ResolveAnswer> Plan(bool commit) {
    return Invoke<ResolveAnswer>(ResolveCall{.gtrid = lost_, .request = {.commit = commit}});
  }

  Gtrid lost_;
  Gid giver_;
  Gid taker_;
  std::map<std::string, Site> sites_;
};

TEST_F(EvidenceTest, ASecondAgentIsAwaitedAfterALeaderChange) {
  Join("giver-2", "giver");
  EXPECT_EQ(Advised().kind, Advice::Kind::kRollBack);
  Restart();
  Join("giver-1", "giver");
  Join("taker-1", "taker");
  EXPECT_EQ(Advised().kind, Advice::Kind::kIncomplete);
  EXPECT_THAT(Plan(false).refusal().status.message(), HasSubstr("agent giver-2: not connected"));
  Join("giver-2", "giver").facts = {{giver_, Fact::kCommitOrdered}};
  EXPECT_EQ(Advised().kind, Advice::Kind::kCommit);
}

TEST_F(EvidenceTest, AnOlderAgentCanProveACommitButNoAbort) {
  Site& older = Join("giver-2", "giver", /*reports=*/false);
  EXPECT_THAT(Advised().reason, HasSubstr("upgrade it"));
  Report(*older.link, giver_);
  EXPECT_EQ(Advised().kind, Advice::Kind::kCommit);
}

TEST_F(EvidenceTest, AgentsKeepTheirRecordsUntilNothingIsPrepared) {
  Site& giver = sites_["giver-1"];
  giver.facts = {{giver_, Fact::kCommitted}};
  Report(*giver.link, giver_);
  EXPECT_EQ(Advised().kind, Advice::Kind::kCommit);
  Disconnect(*sites_["taker-1"].link);
  Invoke<OrphansAnswer>(OrphansCall{});
  EXPECT_FALSE(giver.link->ToldToForget(giver_));
  Join("taker-1", "taker").prepared.clear();
  Invoke<OrphansAnswer>(OrphansCall{});
  EXPECT_TRUE(giver.link->ToldToForget(giver_));
}

TEST_F(EvidenceTest, RecordingAHazardErasesNoVote) {
  FakeAgent& taker = *sites_["taker-1"].link;
  EXPECT_EQ(Ask(taker, taker_), AgentAnswer::kHazard);
  EXPECT_FALSE(taker.ToldToForget(taker_));
}

TEST_F(EvidenceTest, ALostJournalMayHaveKnownALaterAttempt) {
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  sites_["taker-1"].new_journal = true;
  EXPECT_EQ(Advised().withheld, std::vector{taker_});
  EXPECT_EQ(Plan(true)->branches.at(1).plan.act, ResolutionAction::kNothing);
}

TEST_F(EvidenceTest, AnAgentCountsBeforeTheCatalogHasStoredIt) {
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  log_.mode = FakeLog::Mode::kHold;
  Join("taker-2", "taker").new_journal = true;
  EXPECT_EQ(Advised().withheld, std::vector{taker_});
}

TEST_F(EvidenceTest, ABranchOfAResourceWithoutAgentsIsWithheld) {
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  const Gid neighbour{lost_, {.resource = "on_the_same_server", .branch = 2, .attempt = 1}};
  sites_["taker-1"].prepared.push_back(neighbour);
  EXPECT_EQ(Advised().withheld, std::vector{neighbour});
}

TEST_F(EvidenceTest, AnOlderOrRemovedAgentMayHaveKnownALaterAttempt) {
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  Site& older = Join("taker-2", "taker", /*reports=*/false);
  EXPECT_THAT(Plan(true)->branches.at(1).plan.why, HasSubstr("upgrade it"));
  Disconnect(*older.link);
  const CatalogChange removal{CatalogChange::Kind::kRemoveAgents,
                              {.name = "taker", .agents = {"taker-2"}}};
  ASSERT_FALSE(Invoke<CatalogAnswer>(CatalogCall{.change = removal, .force = true}).refused());
  EXPECT_EQ(Advised().withheld, std::vector{taker_});
  EXPECT_THAT(Plan(true)->branches.at(1).plan.why, HasSubstr("removed from the catalog"));
}

TEST_F(EvidenceTest, AHostCrashLeavesACommitProvenAndARollbackUnprovable) {
  sites_["taker-1"].host_crashed = true;
  EXPECT_EQ(Advised().kind, Advice::Kind::kUnprovable);
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  EXPECT_EQ(Plan(true)->branches.at(1).plan.act, ResolutionAction::kCommit);
}

TEST_F(EvidenceTest, AReplacedAttemptIsNeverCommitted) {
  sites_["giver-1"].facts = {{giver_, Fact::kCommitted}};
  EXPECT_EQ(Plan(true)->branches.at(1).plan.act, ResolutionAction::kCommit);
  Disconnect(*Join("taker-2", "taker").link);
  EXPECT_EQ(Plan(true)->branches.at(1).plan.act, ResolutionAction::kNothing);
  Gid later = taker_;
  ++later.bqual.attempt;
  Join("taker-2", "taker").facts = {{later, Fact::kExists}};
  EXPECT_EQ(Plan(true)->branches.at(1).plan.act, ResolutionAction::kRollBack);
  EXPECT_EQ(Advised().replaced, std::vector{taker_});
}

TEST_F(EvidenceTest, AnAbortedBranchThatCannotBeRolledBackIsInDoubt) {
  const Gid aborted{Begin(), taker_.bqual};
  Restart();
  Join("giver-1", "giver");
  Site& taker = Join("taker-1", "taker");
  taker.prepared = {aborted};
  taker.facts = {{.gid = aborted, .kind = Fact::kRollbackFails, .detail = "permission denied"}};
  auto list = Invoke<InDoubtAnswer>(InDoubtCall{.inspect = true});
  EXPECT_TRUE(Invoke<ResolveAnswer>(ResolveCall{.gtrid = aborted.gtrid}).refused());
  const TransactionView& shown = list->transactions.at(0).transaction;
  EXPECT_EQ(shown.outcome, Outcome::kAborted);
  EXPECT_THAT(shown.branches.at(0).detail, HasSubstr("permission denied"));
  EXPECT_THAT(Invoke<OrphansAnswer>(OrphansCall{})->orphans.at(0).reason,
              HasSubstr("permission denied"));
}

TEST_F(EvidenceTest, AnUnconfirmedCommitIsForgottenAfterItsTransactionEnded) {
  pg_ = Join("agent-pg", "pg").link;
  my_ = Join("agent-my", "my").link;
  const Pair pair = BeginPair();
  CommitPair(pair);
  Report(*pg_, pair.pg);
  Report(*my_, pair.my);
  Pass(std::chrono::seconds(1));
  FakeAgent& other = *Join("agent-my-2", "my").link;
  Report(other, pair.my, BranchState::kCommitting);
  EXPECT_TRUE(other.ToldToForget(pair.my));
}

}  // namespace
}  // namespace assent::coordinator
