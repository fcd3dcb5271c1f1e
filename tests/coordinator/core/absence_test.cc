// Runs tests/testdata/absence/*.txt against the core that judges absent branches.
#include "coordinator/core/commit/absence.h"

#include <gtest/gtest.h>

#include "tests/support/inputs/transcript.h"

namespace assent::coordinator {
namespace {

class AbsencePlayer {
 public:
  std::string Perform(const tests::Command& command) {
    if (command.verb == "absent") {
      core_ = Absence(command.Word(0) == "commit");
      core_.Reported(command.Word(1));
      awaited_ = agents_;
    } else if (command.verb == "claim") {
      core_.Claimed(command.Word(0), states_.at(command.Word(1)));
    } else {
      EXPECT_EQ(command.verb, "timeout");
      awaited_.clear();
    }
    const Absence::Verdict verdict = core_.Judge(awaited_);
    std::string line = verdict == Absence::Verdict::kWait ? "wait" : "hazard";
    if (verdict == Absence::Verdict::kFinished) line = "finished by " + core_.finisher();
    for (const std::string& agent : agents_) {
      if (core_.ShouldAsk(agent)) line += "; ask " + agent;
    }
    return line;
  }

 private:
  const std::set<std::string> agents_ = {"a", "b", "c"};
  const std::map<std::string, link::BranchState> states_ = {
      {"committed", link::BranchState::kCommitted},
      {"rolled-back", link::BranchState::kRolledBack},
      {"nothing", link::BranchState::kHazard}};
  std::set<std::string> awaited_;
  Absence core_{true};
};

TEST(Absence, TranscriptsHold) {
  for (const auto& file : tests::Transcripts("absence")) {
    AbsencePlayer player;
    tests::RunTranscript(
        file, [&](const tests::Command& command) { return std::vector{player.Perform(command)}; });
  }
}

TEST(Absence, TheTextsOfReleasedAgentsAndOfStoredRecordsAreRecognized) {
  const std::string sent =
      "XA COMMIT 'x': prepared before, not listed any more, and neither the journal nor the server "
      "can tell whether it was committed or rolled back";
  EXPECT_TRUE(IsUnexplainedAbsence(link::BranchState::kHazard, sent));
  EXPECT_FALSE(IsUnexplainedAbsence(link::BranchState::kHazard, sent + "; and more"));
  EXPECT_EQ(ReporterOf(BranchEnd::kHazard, sent + "; found by agent b"), "b");
  EXPECT_EQ(ReporterOf(BranchEnd::kHazard, sent), "");
  EXPECT_EQ(ReporterOf(BranchEnd::kHazard, "lost in a failover; found by agent b"), "");
}

}  // namespace
}  // namespace assent::coordinator
