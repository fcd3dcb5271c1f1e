#include "tests/bench/transfer-src/bare_loop.h"

#include <algorithm>
#include <string>
#include <utility>

#include "adapters/common/xid.h"
#include "tests/bench/measurement/in_parallel.h"

namespace assent::bench {
namespace {

// The same length as Assent's gids, because both databases compare the name of a branch being
// finished with those of the other branches.
Gid NameIn(const Ledger& ledger, int number) {
  return {.gtrid = {.cluster = "hand",
                    .incarnation = 1,
                    .epoch = 1,
                    .seq = static_cast<uint64_t>(number)},
          .bqual = {.resource = ledger.connect.resource, .branch = 1, .attempt = 1}};
}

Status RunIn(Postgres& postgres, const std::string& sql) {
  const Status started = postgres.Start(sql);
  return started.ok() ? postgres.WaitTold().status() : started;
}

}  // namespace

Result<std::unique_ptr<BareLoop>> BareLoop::Make(House house, int preparers, int sessions) {
  if (Status made = CreateTables(house); !made.ok()) return made;
  house.deployment->postgres_agent().Kill9();
  house.deployment->mariadb_agent().Kill9();
  house.deployment->coordinator().Kill9();
  auto loop = std::make_unique<BareLoop>(std::move(house));
  for (int i = 0; i < std::max(preparers, sessions); ++i) {
    auto session = Postgres::Open(loop->house_.in_postgres[0].connect);
    if (!session.ok()) return session.status();
    loop->postgres_.push_back(*std::move(session));
  }
  for (int i = 0; i < sessions; ++i) {
    auto session = Mariadb::Open(loop->house_.in_mariadb.connect);
    if (!session.ok()) return session.status();
    loop->mariadb_.push_back(*std::move(session));
  }
  return loop;
}

Status BareLoop::Prepare(int thread, int number, const std::string& statement) {
  const std::string gid = adapters::PostgresLiteral(NameIn(house_.in_postgres[0], number));
  for (const std::string& sql : {std::string("BEGIN"), statement, "PREPARE TRANSACTION " + gid}) {
    if (Status done = RunIn(*postgres_[static_cast<size_t>(thread)], sql); !done.ok()) return done;
  }
  // MariaDB ties a prepared branch to its connection, so each has its own.
  auto mariadb = Mariadb::Open(house_.in_mariadb.connect);
  if (!mariadb.ok()) return mariadb.status();
  const std::string xid = adapters::XaLiteral(NameIn(house_.in_mariadb, number));
  for (const std::string& sql :
       {"XA START " + xid, statement, "XA END " + xid, "XA PREPARE " + xid}) {
    if (Status done = (*mariadb)->Run(sql); !done.ok()) return done;
  }
  return Ok();
}

Result<std::chrono::duration<double>> BareLoop::Commit(bool in_postgres, int first, int end) {
  const auto began = std::chrono::steady_clock::now();
  Status ended = InParallel(static_cast<int>(mariadb_.size()), end - first, [&](int thread, int i) {
    const auto session = static_cast<size_t>(thread);
    if (in_postgres) {
      const Gid gid = NameIn(house_.in_postgres[0], first + i);
      return RunIn(*postgres_[session], "COMMIT PREPARED " + adapters::PostgresLiteral(gid));
    }
    return mariadb_[session]->Run("XA COMMIT " +
                                  adapters::XaLiteral(NameIn(house_.in_mariadb, first + i)));
  });
  if (!ended.ok()) return ended;
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began);
}

std::vector<pid_t> BareLoop::servers() const {
  return {house_.deployment->postgres().pid(), house_.deployment->mariadb().pid()};
}

}  // namespace assent::bench
