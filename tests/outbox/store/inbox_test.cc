// assent_step.
#include <future>

#include "tests/outbox/store/fixture.h"

namespace assent::outbox {
namespace {

// "run", "skip" or the SQLSTATE.
std::string CommitStep(App& app, const std::string& id, const std::string& operation) {
  app.Run("BEGIN");
  const Reply reply = app.Step("c", id, operation);
  app.Run("COMMIT");
  return reply.value + reply.state;
}

TEST_P(Outbox, TheInboxFollowsItsTransitionTable) {
  const Strings operations = {"message", "try", "confirm", "cancel"};
  const struct {
    Strings before;
    Strings results;  // For each operation.
  } cases[] = {
      {{}, {"run", "run", "TC002", "skip"}},
      {{"message"}, {"skip", "TC003", "TC003", "TC003"}},
      {{"try"}, {"TC003", "skip", "run", "run"}},
      {{"try", "try"}, {"TC003", "skip", "run", "run"}},
      {{"try", "confirm"}, {"TC003", "skip", "skip", "TC003"}},
      {{"try", "confirm", "try", "cancel"}, {"TC003", "skip", "skip", "TC003"}},
      {{"try", "cancel"}, {"TC003", "TC001", "TC003", "skip"}},
      {{"cancel"}, {"TC003", "TC001", "TC003", "skip"}},
      {{"confirm"}, {"run", "run", "TC002", "skip"}},
  };
  int id = 0;
  for (const auto& c : cases) {
    Strings results;
    for (const std::string& operation : operations) {
      ++id;
      for (const std::string& earlier : c.before) CommitStep(*app_, std::to_string(id), earlier);
      results.push_back(CommitStep(*app_, std::to_string(id), operation));
    }
    EXPECT_EQ(results, c.results) << "after " << ::testing::PrintToString(c.before);
  }
}

TEST_P(Outbox, AStepCountsOnlyForItsConsumerAndIdAndOnlyIfItCommits) {
  app_->Run("BEGIN");
  EXPECT_EQ(app_->Step("c", "a", "message").value, "run");
  app_->Run("ROLLBACK");
  for (const std::string& id : Strings{"a", "A", "a ", "ä", "'; --", std::string(255, 'i')}) {
    EXPECT_EQ(CommitStep(*app_, id, "message"), "run") << id;
    EXPECT_EQ(CommitStep(*app_, id, "message"), "skip") << id;
  }
  EXPECT_EQ(app_->Alone([&] { return app_->Step(std::string(64, 'c'), "a", "message"); }).value,
            "run");
}

TEST_P(Outbox, StepRefusesInvalidArguments) {
  if (!postgres()) app_->Run("SET sql_mode = ''");
  const struct {
    Value consumer, id, operation;
    const char* says;
  } cases[] = {
      {kNull, "1", "try", "the consumer has 0 bytes"},
      {std::string(65, 'c'), "1", "try", "the consumer has 65 bytes"},
      {"c", "", "try", "the id has 0 bytes"},
      {"c", std::string(256, 'i'), "try", "the id has 256 bytes"},
      {"c", "1", "TRY", "unknown operation \"TRY\""},
      {"c", "1", "try ", "unknown operation"},
      {"c", "1", "new", "unknown operation"},
      {"c", "1", kNull, "unknown operation"},
  };
  for (const auto& c : cases) {
    const Reply reply = app_->Alone([&] { return app_->Step(c.consumer, c.id, c.operation); });
    EXPECT_EQ(reply.state, "22023") << c.says;
    EXPECT_THAT(reply.error, HasSubstr(c.says));
  }
}

TEST_P(Outbox, ARacingTryAndCancelEitherBothRunOrNeitherDoes) {
  const auto other = Connect(options_);
  for (int i = 0; i < 60; ++i) {
    const std::string id = std::to_string(i);
    const bool try_here = i % 2 == 0;
    auto there = std::async(std::launch::async,
                            [&] { return CommitStep(*other, id, try_here ? "cancel" : "try"); });
    const std::string here = CommitStep(*app_, id, try_here ? "try" : "cancel");
    EXPECT_THAT(try_here ? here + " " + there.get() : there.get() + " " + here,
                ::testing::AnyOf("run run", "TC001 skip"));
  }
}

TEST_P(Outbox, PruningTheInboxKeepsRecentRowsAndUnfinishedTries) {
  CommitStep(*app_, "unfinished", "try");
  CommitStep(*app_, "cancelled", "cancel");
  app_->Run("BEGIN");
  for (int i = 0; i < kBatchRows; ++i) app_->Step("c", std::to_string(i), "message");
  app_->Run("COMMIT");
  app_->Run("UPDATE #inbox SET updated_ms = updated_ms - $1", {int64_t{2 * kHour.count()}});
  CommitStep(*app_, "recent", "message");

  EXPECT_TRUE(Must(store_->PruneInbox(kHour)));
  EXPECT_FALSE(Must(store_->PruneInbox(kHour)));
  EXPECT_EQ(app_->Run("SELECT COUNT(*) FROM #inbox"), "2");
  EXPECT_EQ(CommitStep(*app_, "recent", "message"), "skip");
  EXPECT_EQ(CommitStep(*app_, "unfinished", "confirm"), "run");
}

}  // namespace
}  // namespace assent::outbox
