// Seeded restarts, failovers, restores and forks under load, checked against the invariants D2 to
// D4 of docs/internals/history.md.
#include <gtest/gtest.h>

#include <algorithm>

#include "coordinator/core/history/torn_list.h"
#include "tests/simulation/history/model_leader.h"
#include "tests/simulation/mutant_id.h"

namespace assent::simulation {
namespace {

using coordinator::Standing;

class HistoryStory {
 public:
  explicit HistoryStory(uint64_t seed) : timeline_(seed, false, false) {}

  // Returns the first violation, or "".
  std::string Run() {
    constexpr std::array kFaults = {&HistoryStory::Restart, &HistoryStory::FailOverLosslessly,
                                    &HistoryStory::FailOver, &HistoryStory::Restore,
                                    &HistoryStory::Fork};
    Settle();
    for (int round = 0; round < 5 && wrong_.empty(); ++round) {
      backup_ = primary();
      Load();
      if (timeline_.Chance(300)) {
        timeline_.After(timeline_.Draw(kSecond), [this] { leader_.Fail(); });
      }
      (this->*kFaults[timeline_.Draw(kFaults.size())])();
      CheckTornList();
    }
    return wrong_;
  }
  size_t torn() const { return torn_; }

 private:
  ModelServer& primary() { return *agents_[primary_]; }
  void Expect(bool holds, const char* violation) {
    if (!holds && wrong_.empty()) wrong_ = violation;
  }
  void RunFor(Micros time) {
    for (const Micros end = timeline_.now() + time; timeline_.RunOne(end);) {
    }
  }
  void Settle() { RunFor(8 * kSecond); }

  // Lasts for several marks.
  void Load() {
    const uint64_t count = timeline_.Chance(100) ? 400 : 20;
    const Micros duration = timeline_.Between(4 * kSecond, 5 * kSecond);
    for (uint64_t i = 0; i < count; ++i) {
      RunFor(duration / count);
      leader_.Transact(agents_[primary_], timeline_.Draw(i % 10 == 9 ? 4 * kSecond : kMilli));
    }
    RunFor(timeline_.Draw(50 * kMilli));
  }

  void Start(size_t agent, ModelServer server, bool promote) {
    server.run = ++runs_;
    server.up = true;
    server.timeline += promote ? 1 : 0;
    server.promoted_at = promote ? std::optional(server.log.size()) : std::nullopt;
    agents_[agent] = std::make_shared<ModelServer>(std::move(server));
  }
  void Replace(ModelServer server, bool promote) {
    primary().up = false;
    if (promote) primary_ = timeline_.Draw(2);
    Start(primary_, std::move(server), promote);
    Settle();
  }
  void ExpectNoFinding() {
    Expect(leader_.table().state().histories.losses.empty(), "D4: a finding without a loss");
  }

  void Restart() {
    Replace(primary(), /*promote=*/false);
    ExpectNoFinding();
  }
  void FailOverLosslessly() {
    ModelServer standby = primary();
    if (standby.log.back().mark) standby.log.pop_back();
    Replace(standby, /*promote=*/true);
    ExpectNoFinding();
  }
  void FailOver() {
    ModelServer standby = primary();
    standby.log.resize(timeline_.Between(backup_.log.size(), standby.log.size()));
    Replace(standby, /*promote=*/true);
  }
  // The restored server overtakes every recorded position before an agent sees it.
  void Restore() {
    backup_.log.resize(primary().log.size() + 10);
    if (timeline_.Chance(700)) return Replace(backup_, timeline_.Chance(500));
    Settle();  // A dump can't replace tables that prepared branches have locked.
    primary().log = backup_.log;
    Settle();
  }
  void Fork() {
    const size_t copy = 1 - primary_;
    Start(copy, primary(), timeline_.Chance(500));
    Settle();
    Expect(leader_.StandingOf(copy) == Standing::kRefused, "D3: a second writable server");
    Load();
    Settle();
    primary().up = false;
    Start(copy, *agents_[copy], /*promote=*/false);
    leader_.Fail();
    Settle();
    Expect(leader_.StandingOf(copy) == Standing::kRefused, "D3: a diverged copy took over");
    if (timeline_.Chance(500)) {
      leader_.Accept(primary_ = copy);
      return Settle();
    }
    agents_[copy]->up = false;
    Restart();
  }

  // Then an operator repairs the data and clears the finding.
  void CheckTornList() {
    Expect(leader_.StandingOf(primary_) == Standing::kServing, "the primary does not serve");
    std::map<Gtrid, coordinator::Torn> listed;
    const auto* loss = leader_.table().state().histories.FindLoss(ModelLeader::kResource);
    for (bool more = loss != nullptr; more;) {
      const auto after = listed.empty() ? std::nullopt : std::optional(listed.rbegin()->first);
      auto page = ListTorn(leader_.table(), *loss, after, 50);
      listed.merge(page.transactions);
      more = page.more;
    }
    for (const Gid& gid : std::exchange(leader_.committed(), {})) {
      if (primary().Has(ToString(gid))) {
        primary().log.push_back({.gid = ToString(gid), .commit = true});  // Recovery.
        continue;
      }
      ++torn_;
      Expect(listed.contains(gid.gtrid), "D2: a torn transaction is not listed");
    }
    leader_.Clear();
  }

  Timeline timeline_;
  ModelLeader::Agents agents_ = {std::make_shared<ModelServer>(),
                                 std::make_shared<ModelServer>(ModelServer{.up = false})};
  ModelLeader leader_{timeline_, agents_};
  size_t primary_ = 0;
  uint64_t runs_ = 1;
  ModelServer backup_;
  size_t torn_ = 0;
  std::string wrong_;
};

constexpr uint64_t kSeeds = 300;

TEST(HistoryStoryTest, EveryTornTransactionIsListedAndLosslessChangesLeaveNoFinding) {
  size_t torn = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    HistoryStory story(seed);
    ASSERT_EQ(story.Run(), "") << "seed " << seed;
    torn += story.torn();
  }
  EXPECT_GT(torn, 10 * kSeeds);
}

TEST(HistoryStoryTest, WritesOneMarkASecondUnderLoadAndNoneWhileIdle) {
  Timeline timeline(1, false, false);
  const auto server = std::make_shared<ModelServer>();
  const ModelLeader::Agents agents = {server, server};
  ModelLeader leader(timeline, agents);
  const auto marks_by = [&](Micros end) {
    while (timeline.RunOne(end)) {
    }
    return std::ranges::count_if(server->log,
                                 [](const auto& entry) { return entry.mark.has_value(); });
  };
  EXPECT_EQ(marks_by(60 * kSecond), 1);
  for (Micros at = 0; at < 10 * kSecond; at += 10 * kMilli) {
    timeline.After(at, [&] { leader.Transact(server, kMilli); });
  }
  EXPECT_LE(marks_by(120 * kSecond), 13);
  EXPECT_EQ(leader.table().state().histories.Find(ModelLeader::kResource)->mark.row.branches,
            1'000U);
}

TEST(HistoryStoryTest, FindsSeededBugs) {
  for (const auto& [bug, invariant] : {std::pair{Mutant::kMarkOnAnyServer, "D2"},
                                       {Mutant::kHistoryIgnoresRival, "D3"},
                                       {Mutant::kHistoryUnfenced, "D3"},
                                       {Mutant::kHistoryTrustsPosition, "D2"},
                                       {Mutant::kHistoryIgnoresLate, "D2"},
                                       {Mutant::kHistoryIgnoresRow, "D2"},
                                       {Mutant::kHistoryForgetsOld, "D2"},
                                       {Mutant::kHistoryTrustsRestart, "D2"}}) {
    const ScopedMutant seeded(bug);
    uint64_t seed = 1;
    while (seed <= kSeeds && !HistoryStory(seed).Run().starts_with(invariant)) ++seed;
    EXPECT_LE(seed, kSeeds) << IdOf(bug);
  }
}

}  // namespace
}  // namespace assent::simulation
