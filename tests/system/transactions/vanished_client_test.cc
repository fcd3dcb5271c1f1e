// A service that dies in the middle of a transaction: its rows are free after seconds, although the
// deadline is a minute away.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "client/assent.h"
#include "tests/system/small_house.h"
#include "tests/system/timeouts.h"

namespace assent::system_tests {
namespace {

using std::chrono::seconds;
using std::chrono::steady_clock;
using test_support::TempDir;

void KillClientThatHoldsRows(steady_clock::duration* freed_after) {
  TempDir dir;
  SmallHouse house;
  Build(dir, {{"lock_timeout_ms", "3600000"}}, &house);
  if (testing::Test::HasFatalFailure()) return;
  CreateAccounts(house);
  auto client = client::Client::Connect({.endpoints = {house.coordinator->endpoint()}});
  auto agent = client::Agent::Connect({.endpoint = house.agent->endpoint()});
  ASSERT_TRUE(client.ok() && agent.ok());

  // The program takes money from account 1, and has to wait for account 2.
  auto before = client->Begin();
  ASSERT_TRUE(before.ok()) << before.status().ToString();
  auto stock = before->Open(*agent, "stock_my");
  ASSERT_TRUE(stock.ok()) << stock.status().ToString();
  ASSERT_TRUE(stock->Execute("UPDATE account SET balance = 0 WHERE id = 2").ok());
  auto program = test_support::Process::Spawn(BankTransfer(house, house.agent->endpoint(), "30"));
  ASSERT_TRUE(program.ok()) << program.status().ToString();
  auto is_free = [&] {
    return house.postgres->Execute("SELECT 1 FROM account WHERE id = 1 FOR UPDATE NOWAIT").ok();
  };
  ASSERT_TRUE(test_support::WaitUntil([&] { return !is_free(); }));

  const auto killed = steady_clock::now();
  (*program)->Kill9();
  // Or its statement would fail there, which ends the transaction too.
  EXPECT_EQ(before->Commit().outcome, client::Outcome::kCommitted);
  if (is_free()) {
    EXPECT_GE(steady_clock::now() - killed, seconds(5)) << "client_grace_ms has not expired";
  }
  auto after = client->Begin();
  ASSERT_TRUE(after.ok()) << after.status().ToString();
  auto orders = after->Open(*agent, "orders_pg", {.lock_timeout = kHangTimeout});
  ASSERT_TRUE(orders.ok()) << orders.status().ToString();
  auto taken = orders->Execute("UPDATE account SET balance = balance - 1 WHERE id = 1");
  EXPECT_TRUE(taken.ok()) << taken.status().ToString();
  *freed_after = steady_clock::now() - killed;
  EXPECT_EQ(after->Commit().outcome, client::Outcome::kCommitted);
  EXPECT_EQ(house.postgres->Query("SELECT balance FROM account WHERE id = 1")->at(0)[0], "99");

  auto told = test_support::Run({test_support::OwnBinDir() + "/assentctl", "--endpoint",
                                 house.coordinator->endpoint(), "aborted"},
                                {}, {}, dir.File("assentctl.log"), kHangTimeout);
  ASSERT_TRUE(told.ok()) << told.status().ToString();
  EXPECT_THAT(told->output, testing::AllOf(testing::HasSubstr("CLIENT_GONE"),
                                           testing::HasSubstr("bank_transfer")));
}

TEST(VanishedClient, ItsRowsAreFreeBeforeTheDeadline) {
  steady_clock::duration freed_after{};
  KillClientThatHoldsRows(&freed_after);
}

TEST(VanishedClient, PerfItsRowsAreFreeWithinTenSeconds) {
  steady_clock::duration freed_after{};
  KillClientThatHoldsRows(&freed_after);
  EXPECT_LT(freed_after, seconds(10));
}

}  // namespace
}  // namespace assent::system_tests
