// Transcripts of the relay's pacing. The simulator checks its safety.
#include "outbox/core/relay.h"

#include <gmock/gmock.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace assent::outbox {
namespace {

using std::chrono::seconds;
using testing::AllOf;
using testing::ElementsAre;
using testing::Ge;
using testing::Le;

const Receipt kAccepted{Receipt::Kind::kDelivered};
const Receipt kRefused{Receipt::Kind::kRejected, "HTTP 400"};
const Receipt kDown{Receipt::Kind::kUnavailable, "no route"};

// One message for each character of `keys`, numbered from 1.
std::vector<Message> Rows(const std::string& keys) {
  std::vector<Message> rows;
  for (const char key : keys) {
    const int64_t seq = std::ssize(rows) + 1;
    rows.push_back({.row = {seq, "m" + std::to_string(seq)}, .key = std::string(1, key)});
  }
  return rows;
}

class RelayTest : public testing::Test {
 protected:
  template <typename Action>
  Action Expect(RelayEvent event) {
    const RelayAction action = relay_.Step(std::move(event), now_);
    EXPECT_TRUE(std::holds_alternative<Action>(action)) << "action " << action.index();
    return std::holds_alternative<Action>(action) ? std::get<Action>(action) : Action{};
  }
  template <typename Action>
  Action Read(std::vector<Message> rows) {
    Expect<ReadRows>(Woken{});
    return Expect<Action>(RowsRead{std::move(rows)});
  }
  static std::vector<int64_t> Numbers(const SendWave& wave) {
    std::vector<int64_t> numbers;
    for (const Message* message : wave.messages) numbers.push_back(message->row.seq);
    return numbers;
  }

  Relay relay_{{}};
  MonotonicTime now_{};
};

TEST_F(RelayTest, SendsOneMessageOfEachKeyAtATimeAndDeletesThemTogether) {
  EXPECT_THAT(Numbers(Read<SendWave>(Rows("aab"))), ElementsAre(1, 3));
  EXPECT_THAT(Numbers(Expect<SendWave>(WaveSent{{kAccepted, kAccepted}})), ElementsAre(2));
  EXPECT_EQ(Expect<Settle>(WaveSent{{kAccepted}}).delivered.size(), 3U);
  Expect<ReadRows>(Settled{});
  EXPECT_EQ(Expect<Sleep>(RowsRead{}).pause, Milliseconds(50));
}

TEST_F(RelayTest, OutageIsProbedWithOneMessageAndAGrowingPause) {
  Read<SendWave>(Rows("abc"));
  Expect<Settle>(WaveSent{{kDown, kDown, kDown}});
  EXPECT_LE(Expect<Sleep>(Settled{}).pause, Milliseconds(100));
  EXPECT_EQ(relay_.outage(), "no route");
  std::vector<int64_t> probes;
  Duration pause{};
  for (int i = 0; i < 40; ++i) {
    const std::vector<int64_t> wave = Numbers(Read<SendWave>(Rows("abc")));
    ASSERT_EQ(wave.size(), 1U);
    probes.push_back(wave[0]);
    Expect<Settle>(WaveSent{{kDown}});
    pause = Expect<Sleep>(Settled{}).pause;
  }
  EXPECT_THAT(probes, testing::IsSupersetOf({1, 2, 3}));
  EXPECT_THAT(pause, AllOf(Ge(seconds(30)), Le(seconds(60))));
  Read<SendWave>(Rows("abc"));
  EXPECT_EQ(Expect<SendWave>(WaveSent{{kAccepted}}).messages.size(), 2U);
  EXPECT_EQ(relay_.outage(), "");
}

TEST_F(RelayTest, RetryAfterIsHonoredEvenIfOtherMessagesArrived) {
  Read<SendWave>(Rows("aab"));
  const Receipt throttled{Receipt::Kind::kUnavailable, "HTTP 429", seconds(90)};
  EXPECT_THAT(Expect<Settle>(WaveSent{{kAccepted, throttled}}).blocks, testing::IsEmpty());
  const auto sleep = Expect<Sleep>(Settled{});
  EXPECT_EQ(sleep.pause, seconds(90));
  EXPECT_FALSE(sleep.idle);
}

TEST_F(RelayTest, RejectionOrSingleTimeoutBlocksOnlyItsKey) {
  for (const Receipt& failure : {kRefused, kDown}) {
    Relay fresh{{}};
    fresh.Step(Woken{}, now_);
    fresh.Step(RowsRead{Rows("aab")}, now_);
    const auto settle = std::get<Settle>(fresh.Step(WaveSent{{failure, kAccepted}}, now_));
    EXPECT_THAT(settle.delivered, ElementsAre(RowId{3, "m3"}));
    ASSERT_EQ(settle.blocks.size(), 1U);
    EXPECT_EQ(settle.blocks[0].lane, "a");
    EXPECT_EQ(settle.blocks[0].reason, failure.detail);
    EXPECT_TRUE(std::holds_alternative<ReadRows>(fresh.Step(Settled{}, now_)));
  }
}

TEST_F(RelayTest, DestinationThatRejectsEverythingIsNotFlooded) {
  Read<SendWave>(Rows("abcdefghij"));
  Expect<Settle>(WaveSent{std::vector(10, kRefused)});
  EXPECT_EQ(Expect<Sleep>(Settled{}).pause, seconds(1));
}

TEST_F(RelayTest, LanesThatFailedBeforeNeitherPauseNorCrowdOutTheOthers) {
  std::vector<Message> rows = Rows("abcdefghijk");
  for (size_t i = 0; i < 10; ++i) rows[i].failures = 3;
  EXPECT_EQ(Read<SendWave>(rows).messages.size(), 10U);
  EXPECT_THAT(Numbers(Expect<SendWave>(WaveSent{std::vector(10, kDown)})), ElementsAre(11));
  EXPECT_EQ(Expect<Settle>(WaveSent{{kAccepted}}).blocks.size(), 10U);
  EXPECT_FALSE(Expect<ReadRows>(Settled{}).retries);
  Expect<Sleep>(RowsRead{});
  EXPECT_TRUE(Expect<ReadRows>(Woken{}).retries);
}

TEST_F(RelayTest, WavesGrowSlowlyAfterAnOutage) {
  const std::vector<Message> rows = Rows("abcdefghij");
  Read<SendWave>(rows);
  Expect<Sleep>(WaveSent{std::vector(10, kDown)});
  EXPECT_EQ(Read<SendWave>(rows).messages.size(), 1U);
  EXPECT_EQ(Expect<SendWave>(WaveSent{{kAccepted}}).messages.size(), 2U);
  EXPECT_EQ(Expect<Settle>(WaveSent{{kDown, kDown}}).blocks.size(), 2U);
}

TEST_F(RelayTest, FailedDeletionIsRepeatedInsteadOfTheDelivery) {
  Read<SendWave>(Rows("a"));
  Expect<Settle>(WaveSent{{kAccepted}});
  Expect<Sleep>(DatabaseFailed{});
  EXPECT_THAT(Expect<Settle>(Woken{}).delivered, ElementsAre(RowId{1, "m1"}));
}

TEST_F(RelayTest, SealedKeyIsBlockedOnlyAfterASecond) {
  std::vector<Message> rows = Rows("aa");
  rows[0].sealed_by = "g";
  EXPECT_TRUE(Read<Sleep>(rows).idle);
  EXPECT_TRUE(relay_.awaits_seals());
  now_ += seconds(1);
  EXPECT_EQ(Read<Settle>(rows).blocks.at(0).row.seq, 1);
}

TEST_F(RelayTest, NewSealShortensTheIdlePauseForOneInterval) {
  std::vector<Message> rows = Rows("a");
  rows[0].sealed_by = "g";
  EXPECT_EQ(4 * Read<Sleep>(rows).pause, Milliseconds(50));
  now_ += Milliseconds(50);
  EXPECT_EQ(Read<Sleep>(rows).pause, Milliseconds(50));
}

TEST_F(RelayTest, SlowEmptyReadsAreSpacedOut) {
  Expect<ReadRows>(Woken{});
  now_ += Milliseconds(200);
  EXPECT_EQ(Expect<Sleep>(RowsRead{}).pause, Milliseconds(800));
}

TEST_F(RelayTest, SlowPageIsSettledAndReadAgain) {
  Read<SendWave>(Rows("aa"));
  now_ += seconds(2);
  Expect<Settle>(WaveSent{{kAccepted}});
  Expect<ReadRows>(Settled{});
}

}  // namespace
}  // namespace assent::outbox
