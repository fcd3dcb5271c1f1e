#include "tests/simulation/outbox/outbox_simulation.h"

#include <gmock/gmock.h>

#include <utility>

#include "base/mutant.h"
#include "tests/simulation/mutant_id.h"
#include "tests/simulation/run_seeds.h"

namespace assent::simulation {
namespace {

using Focus = OutboxSimulation::Focus;

TEST(OutboxSimulationTest, InvariantsHoldUnderFaults) {
  for (const Focus focus : {Focus::kOneRelay, Focus::kTwoRelays}) {
    const auto met = RunSeeds<OutboxSimulation>(focus, 200);
    ExpectMany("deliveries", met.delivered, 20'000);
    ExpectMany("duplicates", met.duplicates, 200);
    ExpectMany("blocks", met.blocks, 2'000);
    ExpectMany("parked rows", met.parked, 2'000);
    ExpectMany("dead letters", met.dead, 20);
    ExpectMany("crashes", met.crashes, 400);
    ExpectMany("commits out of order", met.late_commits, 2'000);
  }
}

TEST(OutboxSimulationTest, EachSeededBugViolatesItsInvariant) {
  const std::pair<Mutant, const char*> bugs[] = {
      {Mutant::kRelayIgnoresSeal, "early"},          {Mutant::kRelayPassesSeal, "out of order"},
      {Mutant::kRelayPassesFailure, "out of order"}, {Mutant::kRelaySendsWholeLane, "out of order"},
      {Mutant::kRelayDeletesUnacknowledged, "lost"}, {Mutant::kRelayDiscardsRejected, "lost"},
      {Mutant::kRelayNeverBlocks, "starved"},        {Mutant::kRelayGivesUpOnCancel, "skipped"},
  };
  for (const auto& [bug, expected] : bugs) {
    const ScopedMutant mutant(bug);
    bool caught = false;
    for (uint64_t seed = 1; seed <= 30 && !caught; ++seed) {
      caught = OutboxSimulation(seed, Focus::kOneRelay, false).Run().starts_with(expected);
    }
    EXPECT_TRUE(caught) << IdOf(bug);
  }
}

}  // namespace
}  // namespace assent::simulation
