// Two-phase commit without a coordinator or crash recovery. Measures the cost of the databases
// alone.
#include <memory>
#include <utility>

#include "tests/bench/workers/sessions.h"
#include "tests/bench/workers/worker.h"

namespace assent::bench {
namespace {

class RawWorker final : public Worker {
 public:
  // `log`: a connection to the bare log, where each decision is to be recorded, or none.
  RawWorker(Sessions sessions, int64_t account, net::Fd log)
      : sessions_(std::move(sessions)), account_(account), log_(std::move(log)) {}

  Status Transfer(int64_t id) override {
    const std::string name = "raw-" + std::to_string(id);
    // Names of prepared transactions must be unique across all databases of a server.
    auto in = [&name](const Postgres& postgres) {
      return '\'' + name + '-' + postgres.database() + '\'';
    };
    const std::string in_mariadb = '\'' + name + "','b'";
    Mariadb& mariadb = sessions_.mariadb();
    calls_.Begin();
    Status status = sessions_.All([](Postgres& postgres) { return postgres.Start("BEGIN"); },
                                  [&] { return mariadb.Run("XA START " + in_mariadb); });
    if (!status.ok()) return status;
    calls_.End(Call::kStart);

    status = sessions_.Work(id, account_);
    if (!status.ok()) return status;
    calls_.End(Call::kWork);

    status = sessions_.All(
        [&](Postgres& postgres) { return postgres.Start("PREPARE TRANSACTION " + in(postgres)); },
        [&] {
          Status ended = mariadb.Run("XA END " + in_mariadb);
          return ended.ok() ? mariadb.Run("XA PREPARE " + in_mariadb) : ended;
        });
    if (!status.ok()) return status;
    calls_.End(Call::kPrepare);

    if (log_.valid()) {
      status = BareLog::Record(log_);
      if (!status.ok()) return status;
      calls_.End(Call::kCommit);
    }

    status = sessions_.All(
        [&](Postgres& postgres) { return postgres.Start("COMMIT PREPARED " + in(postgres)); },
        [&] { return mariadb.Run("XA COMMIT " + in_mariadb); });
    calls_.End(Call::kFinish);
    return status;
  }

 private:
  Sessions sessions_;
  const int64_t account_;
  const net::Fd log_;
};

Result<std::unique_ptr<Worker>> Make(const House& house, int64_t account, net::Fd log = net::Fd()) {
  auto sessions = Sessions::Open(house);
  if (!sessions.ok()) return sessions.status();
  return std::unique_ptr<Worker>(
      std::make_unique<RawWorker>(*std::move(sessions), account, std::move(log)));
}

}  // namespace

Result<std::unique_ptr<Worker>> MakeRawOverlapped(const House& house, int64_t account) {
  return Make(house, account);
}

Result<std::unique_ptr<Worker>> MakeRawLogged(const House& house, int64_t account) {
  auto log = house.bare_log->Connect();
  if (!log.ok()) return log.status();
  return Make(house, account, *std::move(log));
}

}  // namespace assent::bench
