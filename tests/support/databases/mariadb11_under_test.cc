#include "tests/support/databases/mariadb_server.h"
#include "tests/support/databases/servers_under_test.h"

namespace assent::test_support {
namespace {

Result<std::unique_ptr<Mysqld>> Create(const ServerUnderTest& self,
                                       const std::map<std::string, std::string>& settings) {
  auto made = MariadbServer::Create(
      {.log_bin = self.log_bin, .fetched = "mariadb-11", .settings = settings});
  if (!made.ok()) return made.status();
  return std::unique_ptr<Mysqld>(std::move(*made));
}

}  // namespace

const std::vector<ServerUnderTest>& ServersUnderTest() {
  static const std::vector<ServerUnderTest> servers = {{.name = "mariadb11",
                                                        .is_mariadb = true,
                                                        .log_bin = true,
                                                        .attaches = true,
                                                        .is_optional = true,
                                                        .create = Create}};
  return servers;
}

}  // namespace assent::test_support
