// Without a binary log, InnoDB shows a commit to readers before it is durable.
#include <algorithm>

#include "tests/outbox/store/fixture.h"
#include "tests/support/databases/servers_under_test.h"

namespace assent::outbox {
namespace {

using test_support::ServersUnderTest;
using test_support::ServerUnderTest;

TEST(OutboxDurability, AMessageThatWasReadSurvivesACrash) {
  const auto variant = std::ranges::find(ServersUnderTest(), false, &ServerUnderTest::log_bin);
  ASSERT_NE(variant, ServersUnderTest().end());
  auto created = variant->Create();
  if (variant->IsAbsent(created.status())) GTEST_SKIP() << created.status().message();
  const auto server = Must(std::move(created));
  const std::string kind = variant->is_mariadb ? "mariadb" : "mysql";
  const auto resource = adapters::MakeMysql(server->ConnectOptions("test", "orders"));
  App app(/*postgres=*/false, Must(resource->OpenSqlSession()));
  for (const std::string& sql : SchemaStatements(kind, Part::kOutbox)) {
    ASSERT_EQ(app.Execute({.sql = sql, .parameters = {}}).error, "");
  }
  const auto store = MakeStore(kind, Must(resource->OpenSqlSession()));
  Must(store->Register({.name = "events", .message_bytes_max = 1'000}));

  // This leaves the commit in the log buffer, as a slow disk would.
  Must(server->Execute("SET GLOBAL innodb_flush_log_at_timeout = 2700"));
  for (size_t count = 1; count <= 2; ++count) {
    Must(server->Execute("SET GLOBAL innodb_flush_log_at_trx_commit = 0"));
    app.Send(kNull, "order");
    Must(server->Execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1"));
    ASSERT_EQ(Must(store->Read("events", 10, /*retries=*/true)).size(), count);
  }
  server->Kill9();
  Must(server->Start());
  EXPECT_EQ(Must(server->Query("SELECT seq FROM assent_outbox")).size(), 2u);
}

}  // namespace
}  // namespace assent::outbox
