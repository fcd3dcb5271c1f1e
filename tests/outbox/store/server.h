// The database servers of these tests. Each program links postgres_server.cc or mysql_servers.cc.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/status.h"
#include "tests/support/process/process.h"

namespace assent::outbox {

class TestServer {
 public:
  virtual ~TestServer() = default;
  virtual std::string kind() const = 0;
  virtual adapters::ConnectOptions Superuser() const = 0;
  // Makes `path` a symbolic link to this server's socket, and returns the options for using it.
  virtual adapters::ConnectOptions ThroughLink(const std::string& path) const = 0;
  virtual Status Execute(const std::string& sql) const = 0;
  // The command with which the database's own client runs a script.
  virtual test_support::Argv Client(const std::string& database, const std::string& file) const = 0;
};

std::vector<std::string> TestServerNames();
// NOT_FOUND: an optional server has not been fetched.
Result<std::unique_ptr<TestServer>> StartTestServer(const std::string& name);

}  // namespace assent::outbox
