// Without a binary log, InnoDB shows a commit to readers before it is durable.
#include <algorithm>

#include "base/mutant.h"
#include "tests/outbox/store/fixture.h"
#include "tests/support/databases/servers_under_test.h"

namespace assent::outbox {
namespace {

using test_support::ServersUnderTest;
using test_support::ServerUnderTest;

class OutboxDurability : public testing::Test {
 protected:
  void SetUp() override {
    variant_ = std::ranges::find(ServersUnderTest(), false, &ServerUnderTest::log_bin);
    ASSERT_NE(variant_, ServersUnderTest().end());
    auto created = variant_->Create();
    if (variant_->IsAbsent(created.status())) GTEST_SKIP() << created.status().message();
    server_ = Must(std::move(created));
  }

  // Publishes and reads two messages, and returns how many of them survive a crash.
  size_t ReadAndCrash() {
    const std::string kind = variant_->is_mariadb ? "mariadb" : "mysql";
    const auto resource = adapters::MakeMysql(server_->ConnectOptions("test", "orders"));
    App app(/*postgres=*/false, Must(resource->OpenSqlSession()));
    for (const std::string& sql : SchemaStatements(kind, Part::kOutbox)) {
      EXPECT_EQ(app.Execute({.sql = sql, .parameters = {}}).error, "");
    }
    const auto store = MakeStore(kind, Must(resource->OpenSqlSession()));
    Must(store->Register({.name = "events", .message_bytes_max = 1'000}));

    // This leaves the commit in the log buffer, as a slow disk would.
    Must(server_->Execute("SET GLOBAL innodb_flush_log_at_timeout = 2700"));
    for (size_t count = 1; count <= 2; ++count) {
      Must(server_->Execute("SET GLOBAL innodb_flush_log_at_trx_commit = 0"));
      app.Send(kNull, "order");
      Must(server_->Execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1"));
      EXPECT_EQ(Must(store->Read("events", {.rows_max = 10})).rows.size(), count);
    }
    server_->Kill9();
    Must(server_->Start());
    return Must(server_->Query("SELECT seq FROM assent_outbox")).size();
  }

  std::vector<ServerUnderTest>::const_iterator variant_;
  std::unique_ptr<test_support::Mysqld> server_;
};

TEST_F(OutboxDurability, AMessageThatWasReadSurvivesACrash) { EXPECT_EQ(ReadAndCrash(), 2u); }

TEST_F(OutboxDurability, DetectsTheSeededReadWithoutAFlush) {
  const ScopedMutant mutant(Mutant::kRelayReadsUnflushed);
  // InnoDB's background threads also write the log, so a single crash may lose nothing.
  for (int crash = 0; crash < 10; ++crash) {
    if (ReadAndCrash() < 2) return;
    server_ = Must(variant_->Create());
  }
  FAIL() << "no crash has lost a message";
}

}  // namespace
}  // namespace assent::outbox
