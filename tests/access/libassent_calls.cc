// libassent under an access policy. test_libassent.py and instructions.py start the cluster.
//
//   access_libassent_calls [gtest flags] COORDINATOR PG_AGENT MY_AGENT CA_DIRECTORY
#include <gmock/gmock.h>

#include <iostream>

#include "base/random.h"
#include "client/assent.h"

namespace assent::client {
namespace {

std::vector<std::string> arguments;

struct Service {
  explicit Service(const std::string& name)
      : tls{arguments.at(3) + "/ca.pem", arguments.at(3) + "-" + name + ".pem",
            arguments.at(3) + "-" + name + ".key"} {}

  static constexpr std::chrono::minutes kPatience{1};
  TlsOptions tls;
  Client client = Client::Connect({.endpoints = {arguments.at(0)},
                                   .tls = tls,
                                   .begin_retry_for = kPatience,
                                   .destructor_timeout = kPatience})
                      .value();
  Agent pg =
      Agent::Connect({.endpoint = arguments.at(1), .tls = tls, .retry_for = kPatience}).value();
  Agent my =
      Agent::Connect({.endpoint = arguments.at(2), .tls = tls, .retry_for = kPatience}).value();
};

TransactionContext AsReceived(const Transaction& transaction) {
  return TransactionContext::Parse(transaction.context().ToString()).value();
}

class PolicyTest : public testing::Test {
 protected:
  Service shop_{"shop"};
  Service billing_{"billing"};
  Transaction root_ = shop_.client.Begin().value();
};

TEST_F(PolicyTest, TheContextLetsAnotherServiceJoin) {
  const OpenOptions insert{.statements = {{"INSERT INTO entries VALUES ('libassent')"}}};
  ASSERT_TRUE(root_.Lock("shop/order").ok());
  ASSERT_TRUE(root_.Open(shop_.pg, "bank_pg", insert).ok());
  auto join = billing_.client.StartJoin(AsReceived(root_));
  ASSERT_TRUE(join.ok()) << join.status().ToString();
  EXPECT_EQ(join->transaction().context().token(), root_.context().token());
  EXPECT_TRUE(join->transaction().Open(billing_.my, "bank_my", insert).ok());
  EXPECT_TRUE(join->Finish().ok());
  EXPECT_TRUE(root_.Commit().committed());
}

TEST_F(PolicyTest, TheGtridAloneDoesNot) {
  const TransactionContext guessed(root_.gtrid(), root_.remaining());
  EXPECT_EQ(billing_.client.StartJoin(guessed).status().code(), Code::kPermissionDenied);
  EXPECT_EQ(billing_.client.OutcomeOf(root_.gtrid()).why_unknown.code(), Code::kPermissionDenied);
  billing_.client.Join(guessed).RollbackOnly("not mine");
  EXPECT_TRUE(root_.Commit().committed());
}

TEST_F(PolicyTest, AJoinThatFailsBeforeAnyWorkStillAborts) {
  billing_.client.Join(AsReceived(root_)).RollbackOnly("out of stock");
  EXPECT_TRUE(root_.Commit().aborted());
}

TEST_F(PolicyTest, DeniedWorkAbortsAndIsNotRetryable) {
  EXPECT_THAT(root_.Open(shop_.my, "bank_my").status().message(),
              testing::HasSubstr(R"(missing write = ["bank_my"] in [service.shop])"));
  const CommitResult result = root_.Commit();
  EXPECT_TRUE(result.aborted());
  EXPECT_EQ(result.abort.branch_cause, BranchCause::kPermission);
  EXPECT_FALSE(result.abort.retryable());
}

TEST_F(PolicyTest, ACertificateWithoutARoleGetsTheServersMessage) {
  const Status status = Service("stranger").client.Begin().status();
  EXPECT_EQ(status.code(), Code::kPermissionDenied);
  EXPECT_THAT(status.message(), testing::HasSubstr("access denied: stranger"));
}

TEST_F(PolicyTest, AnInvalidContextDoesNotShowItsToken) {
  for (const std::string& text :
       {root_.context().ToString() + "!", "!" + root_.context().ToString()}) {
    const Status status = TransactionContext::Parse(text).status();
    EXPECT_EQ(status.code(), Code::kInvalidArgument);
    EXPECT_THAT(status.message(), testing::Not(testing::HasSubstr(root_.context().token())));
  }
}

// Commits once for each line of its input, and prints the outcome.
TEST(StepTest, Commits) {
  Service service("renewed");
  for (std::string entry; std::getline(std::cin, entry);) {
    const OpenOptions insert{.statements = {{"INSERT INTO entries VALUES ($1)", {entry}}}};
    auto transaction = service.client.Begin();
    const bool committed = transaction.ok() &&
                           transaction->Open(service.pg, "bank_pg", insert).ok() &&
                           transaction->Commit().committed() &&
                           service.client.Ask("SELECT 1", {.resources = {"bank_pg"}}).ok();
    std::cout << "outcome: " << (committed ? "committed" : "failed") << std::endl;
  }
}

// The path with the fewest instructions: direct connections, Begin ahead, and one call per branch.
TEST(LoadTest, Commits) {
  Service shop("shop");
  for (int i = 0; i < 250; ++i) {
    Transaction transaction = shop.client.Begin({.branches = {{"bank_pg"}, {"bank_my"}}}).value();
    const std::string id = RandomUuid().substr(0, 18);
    ASSERT_TRUE(
        transaction
            .OpenAll(
                {{shop.pg,
                  "bank_pg",
                  {.statements = {{"INSERT INTO entries VALUES ($1)", {id}}}, .prepare = true}},
                 {shop.my,
                  "bank_my",
                  {.statements = {{"INSERT INTO entries VALUES (?)", {id}}}, .prepare = true}}})
            .ok());
    ASSERT_TRUE(transaction.Commit().committed());
  }
}

}  // namespace
}  // namespace assent::client

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  assent::client::arguments.assign(argv + 1, argv + argc);
  return RUN_ALL_TESTS();
}
