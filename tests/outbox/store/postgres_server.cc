#include "tests/support/databases/postgres_server.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/outbox/store/server.h"

namespace assent::outbox {
namespace {

using test_support::PostgresServer;

class Postgres final : public TestServer {
 public:
  explicit Postgres(std::unique_ptr<PostgresServer> server) : server_(std::move(server)) {}

  std::string kind() const override { return "postgresql"; }
  adapters::ConnectOptions Superuser() const override {
    return server_->ConnectOptions("test", "orders");
  }
  adapters::ConnectOptions ThroughLink(const std::string& path) const override {
    const std::string socket = "/.s.PGSQL.";
    std::filesystem::remove_all(path);
    std::filesystem::create_directory(path);
    std::filesystem::create_symlink(
        server_->socket_dir() + socket + std::to_string(server_->port()), path + socket + "1");
    adapters::ConnectOptions options = Superuser();
    options.host = path;
    options.port = 1;
    return options;
  }
  Status Execute(const std::string& sql) const override { return server_->Execute(sql); }
  test_support::Argv Client(const std::string& database, const std::string& file) const override {
    return {PostgresServer::BinDir() + "/psql",
            "--no-psqlrc",
            "--set=ON_ERROR_STOP=1",
            "--host=127.0.0.1",
            "--port=" + std::to_string(server_->port()),
            "--username=postgres",
            "--file=" + file,
            database};
  }

 private:
  const std::unique_ptr<PostgresServer> server_;
};

TEST(PostgresSqlSession, RefusesAStandbyUntilItIsPromoted) {
  auto primary = PostgresServer::Create();
  ASSERT_TRUE(primary.ok()) << primary.status().ToString();
  auto standby = (*primary)->MakeStandby();
  ASSERT_TRUE(standby.ok()) << standby.status().ToString();
  const auto resource = adapters::MakePostgres((*standby)->ConnectOptions("test", "orders"));
  EXPECT_EQ(resource->OpenSqlSession().status().code(), Code::kUnavailable);
  ASSERT_TRUE((*standby)->Promote().ok());
  EXPECT_TRUE(resource->OpenSqlSession().ok());
}

}  // namespace

std::vector<std::string> TestServerNames() { return {"postgres"}; }

Result<std::unique_ptr<TestServer>> StartTestServer(const std::string& /*name*/) {
  // The tests control the statistics.
  auto server = PostgresServer::Create({.settings = {{"autovacuum", "off"}}});
  if (!server.ok()) return server.status();
  return std::unique_ptr<TestServer>(std::make_unique<Postgres>(*std::move(server)));
}

}  // namespace assent::outbox
