#include "tests/support/databases/mariadb_server.h"

#include <utility>

#include "tests/support/databases/blank_data.h"
#include "tests/support/databases/fetched_server.h"

namespace assent::test_support {

MariadbServer::MariadbServer(Argv program, Settings settings)
    : Mysqld("MariaDB", std::move(program), std::move(settings)) {
  identity_ = "mariadb-test-" + std::to_string(port());
}

Status MariadbServer::InstallData() {
  if (Status made = MakeDirectories(); !made.ok()) return made;
  const Argv options = {"--auth-root-authentication-method=normal", "--skip-test-db",
                        "--skip-name-resolve", "--innodb-log-file-size=16M",
                        "--innodb-buffer-pool-size=16M"};
  const auto install = [this](Argv argv) {
    argv.insert(argv.begin(), {"mariadb-install-db", "--no-defaults", "--datadir=" + DataDir(),
                               "--tmpdir=" + TmpDir()});
    return MakeData(argv);
  };
  return FillWithBlankData(DataDir(), "mariadbd", options, install).status();
}

Result<std::unique_ptr<MariadbServer>> MariadbServer::Create(const MariadbOptions& options) {
  Settings settings = {
      {"innodb-log-file-size", "16M"},
      {"performance-schema", "0"},
      {"aria-pagecache-buffer-size", "8M"},
  };
  if (options.log_bin) {
    settings["log-bin"] = "binlog";
    settings["server-id"] = "1";
    settings["sync-binlog"] = "1";
  }
  for (const auto& [name, value] : options.settings) settings[name] = value;
  std::string folder;
  if (!options.fetched.empty()) {
    auto found = FetchedServer(options.fetched);
    if (!found.ok()) return found.status();
    folder = *std::move(found);
  }
  Argv program = options.launcher;
  if (folder.empty()) {
    program.insert(program.end(), {"mariadbd", "--no-defaults"});
  } else {
    program.push_back(folder + "/mariadbd");
  }
  std::unique_ptr<MariadbServer> server(new MariadbServer(std::move(program), std::move(settings)));
  Status made = folder.empty()
                    ? server->InstallData()
                    : server->MakeData({"cp", "-r", folder + "/data/.", server->DataDir()});
  if (!made.ok()) return made;
  if (Status started = server->StartFirst(); !started.ok()) return started;
  return server;
}

}  // namespace assent::test_support
