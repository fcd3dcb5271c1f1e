// Database URLs as libpq, JDBC, SQLAlchemy and other drivers write them (docs/guides/databases.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace assent::adapters {

// For help texts and error messages.
inline constexpr char kExampleUrl[] = "postgresql://assent@10.0.0.11:5432/orders";

// All parts are percent-decoded. A part that the URL omits is empty or 0.
struct DatabaseUrl {
  std::string kind;  // A Kind::name.
  std::string host;  // A name, an address without brackets, or the path of a unix socket.
  uint16_t port = 0;
  std::string database;
  std::string user;
  std::string password;
  std::string tls_ca_file;
  // Named as in libpq: sslmode, sslcert, sslkey, connect_timeout, channel_binding, options.
  std::map<std::string, std::string> parameters;
  // Names of parameters that only configure an application's driver. The caller reports them.
  std::vector<std::string> unused;
};

// Errors are INVALID_ARGUMENT, and quote nothing that could be part of a password.
Result<DatabaseUrl> ParseDatabaseUrl(std::string_view text);

// MariaDB and MySQL share an adapter, which detects the server's type, so either scheme fits both.
inline bool FitsKind(const DatabaseUrl& url, std::string_view kind) {
  return (url.kind == "postgresql") == (kind == "postgresql");
}

// The value of an environment variable that should hold a URL.
Result<std::string> ReadUrlVariable(const std::string& name);

// Gives host, port and user their defaults, and checks that the parts are complete and consistent.
Status CompleteDatabaseUrl(DatabaseUrl* url);

// "host:port/database", without credentials.
std::string LocationOf(const DatabaseUrl& url);

}  // namespace assent::adapters
