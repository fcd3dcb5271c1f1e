// `assentctl ask`: one question to all databases, while transfers run.
#include <gmock/gmock.h>

#include "tests/support/bank.h"
#include "tests/system/ctl_fixture.h"
#include "tests/system/timeouts.h"

namespace assent::system_tests {
namespace {

using testing::HasSubstr;

constexpr int64_t kAccounts = 100;
constexpr int64_t kBalance = 1000;

class AskTest : public CtlTest {
 protected:
  static void SetUpTestSuite() {
    StartHouse({.http_calls = true});
    bank_ = std::make_unique<test_support::Bank>(
        House(), test_support::BankOptions{
                     .accounts = kAccounts, .initial_balance = kBalance, .concurrency = 6});
    ASSERT_TRUE(bank_->Open().ok());
  }
  static void TearDownTestSuite() {
    bank_.reset();
    CtlTest::TearDownTestSuite();
  }

  static std::unique_ptr<test_support::Bank> bank_;
  void AskUnderLoad(double* held_ms);
};
std::unique_ptr<test_support::Bank> AskTest::bank_;

void AskTest::AskUnderLoad(double* held_ms) {
  ASSERT_TRUE(bank_->Start().ok());
  for (int i = 0; i < 20; ++i) {
    const uint64_t before = bank_->progress().committed;
    ASSERT_TRUE(test_support::WaitUntil([&] { return bank_->progress().committed > before + 10; }));
    const nlohmann::json total =
        CtlJsonAtRest("ask 'SELECT sum(balance) AS total FROM accounts' --reduce sum --consistent");
    ASSERT_TRUE(total.contains("rows")) << total;
    EXPECT_EQ(total["rows"],
              nlohmann::json::parse("[[\"" + std::to_string(2 * kAccounts * kBalance) + "\"]]"))
        << total;
    *held_ms = std::max(*held_ms, total["held_ms"].get<double>());
  }
  bank_->Stop(kHangTimeout);
}

TEST_F(AskTest, AConsistentQuestionSeesEachTransferEverywhereOrNowhere) {
  double held_ms{};
  AskUnderLoad(&held_ms);
}

// A separate suite, because the scenario needs a fresh cluster.
using AskTestTiming = AskTest;
TEST_F(AskTestTiming, PerfAConsistentQuestionHoldsCommitsForAtMostTwoSeconds) {
  double held_ms{};
  ASSERT_NO_FATAL_FAILURE(AskUnderLoad(&held_ms));
  EXPECT_LE(held_ms, 2'000);
}

TEST_F(AskTest, AnswersAsTableCsvAndJson) {
  const std::string count = "ask 'SELECT count(*) AS accounts FROM accounts' ";
  EXPECT_EQ(Ctl(count + "--reduce sum").output, "accounts\n200\n");
  EXPECT_EQ(Ctl(count + "--csv").output, "resource,accounts\r\nbank_my,100\r\nbank_pg,100\r\n");
  const nlohmann::json one = CtlJson(count + "--resources 'bank_p*'");
  EXPECT_EQ(one["resources"], nlohmann::json({"bank_pg"}));
  EXPECT_EQ(one["rows"], nlohmann::json::parse(R"([["bank_pg",100]])"));
}

TEST_F(AskTest, AServiceAsksByACall) {
  const auto ran =
      test_support::Run({"/usr/bin/curl", "--silent", "--fail-with-body", "--json",
                         R"({"sql": "SELECT count(*) AS accounts FROM accounts", "reduce": "sum"})",
                         "http://" + House().coordinator().api_endpoint() + "/v1/questions"},
                        {}, {}, House().dir() + "/curl.log", kHangTimeout);
  ASSERT_TRUE(ran.ok()) << ran.status().ToString();
  EXPECT_TRUE(ran->status.ok()) << ran->output;
  EXPECT_THAT(ran->output, HasSubstr("\"rows\":[[200]]"));
}

TEST_F(AskTest, SaysWhatIsWrongAndWhoseAnswerIsMissing) {
  const Ran unknown = Ctl("ask 'SELECT 1' --resources bank_p");
  EXPECT_EQ(unknown.exit_code, 2);
  EXPECT_THAT(unknown.output, HasSubstr("'bank_p': no such database; there are bank_my, bank_pg"));
  const Ran wrote = Ctl("ask 'DELETE FROM accounts'");
  EXPECT_EQ(wrote.exit_code, 3);
  EXPECT_THAT(wrote.output, HasSubstr("bank_pg is not in it"));
  EXPECT_THAT(wrote.output, HasSubstr("bank_my is not in it"));
  const Ran late = Ctl("ask 'SELECT pg_sleep(3600)' --resources bank_pg --limit-ms 200");
  EXPECT_EQ(late.exit_code, 3) << late.output;
  EXPECT_THAT(late.output, HasSubstr("bank_pg is not in it"));

  KillAndWaitUntilMissed(House().mariadb_agent());
  const Ran half = Ctl("ask 'SELECT count(*) FROM accounts' --reduce sum");
  EXPECT_EQ(half.exit_code, 3) << half.output;
  EXPECT_THAT(half.output, HasSubstr("bank_my is not in it: no agent of it is connected"));
  ASSERT_TRUE(House().mariadb_agent().Start().ok());
}

}  // namespace
}  // namespace assent::system_tests
