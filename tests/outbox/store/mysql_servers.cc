#include <algorithm>
#include <filesystem>

#include "tests/outbox/store/server.h"
#include "tests/support/databases/servers_under_test.h"

namespace assent::outbox {
namespace {

using test_support::Mysqld;
using test_support::ServersUnderTest;
using test_support::ServerUnderTest;

class MysqlFamily final : public TestServer {
 public:
  MysqlFamily(std::unique_ptr<Mysqld> server, bool is_mariadb)
      : server_(std::move(server)), is_mariadb_(is_mariadb) {}

  std::string kind() const override { return is_mariadb_ ? "mariadb" : "mysql"; }
  adapters::ConnectOptions Superuser() const override {
    return server_->ConnectOptions("test", "orders");
  }
  adapters::ConnectOptions ThroughLink(const std::string& path) const override {
    std::filesystem::remove(path);
    std::filesystem::create_symlink(server_->socket(), path);
    adapters::ConnectOptions options = Superuser();
    options.host = path;
    return options;
  }
  Status Execute(const std::string& sql) const override { return server_->Execute(sql); }
  test_support::Argv Client(const std::string& database, const std::string& file) const override {
    return {"mariadb",     "--no-defaults",           "--socket=" + server_->socket(),
            "--user=root", "--abort-source-on-error", "--execute=source " + file,
            database};
  }

 private:
  const std::unique_ptr<Mysqld> server_;
  const bool is_mariadb_;
};

}  // namespace

std::vector<std::string> TestServerNames() {
  // One variant suffices: the binary log only adds restrictions.
  return {std::ranges::find(ServersUnderTest(), true, &ServerUnderTest::log_bin)->name};
}

Result<std::unique_ptr<TestServer>> StartTestServer(const std::string& name) {
  const ServerUnderTest& chosen =
      *std::ranges::find(ServersUnderTest(), name, &ServerUnderTest::name);
  auto server = chosen.Create();
  if (chosen.IsAbsent(server.status())) return server.status();
  if (!server.ok()) return Internal(server.status().message());
  return std::unique_ptr<TestServer>(
      std::make_unique<MysqlFamily>(*std::move(server), chosen.is_mariadb));
}

}  // namespace assent::outbox
