// A transfer with the statements of self-voting sessions and the bare log of raw-logged. With the
// guards, it shows the cost of app-held if libassent and assentd only sent the statements, passed
// one message and forced one record.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/common/kinds.h"
#include "base/ids.h"
#include "base/random.h"
#include "tests/bench/workers/guarded_sql.h"
#include "tests/bench/workers/sessions.h"
#include "tests/bench/workers/worker.h"

namespace assent::bench {
namespace {

using adapters::BranchStatements;

class CheckedWorker final : public Worker {
 public:
  CheckedWorker(Sessions sessions, int64_t account, net::Fd log)
      : sessions_(std::move(sessions)), account_(account), log_(std::move(log)) {}

  Status AddGuards() {
    for (const auto& postgres : sessions_.postgres()) {
      auto guards = GuardedSql::For(*postgres);
      if (!guards.ok()) return guards.status();
      guards_.push_back(*std::move(guards));
    }
    return Ok();
  }

  Status MarkSessions() {
    Name(0);
    return Each([](const BranchStatements& of) { return of.mark; });
  }

  Status Transfer(int64_t id) override {
    calls_.Begin();
    Name(id);
    Status status = Each([](const BranchStatements& of) { return of.begin.front(); });
    if (!status.ok()) return status;
    calls_.End(Call::kStart);

    status = sessions_.Work(id, account_);
    if (!status.ok()) return status;
    calls_.End(Call::kWork);
    status = Each([](const BranchStatements& of) {
      return of.prepare.size() == 1 ? of.prepare[0] : of.prepare[0] + "; " + of.prepare[1];
    });
    if (!status.ok()) return status;
    calls_.End(Call::kPrepare);

    status = BareLog::Record(log_);
    if (!status.ok()) return status;
    calls_.End(Call::kCommit);

    status = Each([](const BranchStatements& of) { return of.commit; });
    calls_.End(Call::kFinish);
    return status;
  }

 private:
  // The gids name a different cluster, so that the benchmark's agents ignore them.
  void Name(int64_t id) {
    statements_.clear();
    const auto add = [&](const adapters::Kind& kind, uint64_t connection_id) {
      const Gid gid{.gtrid = {.cluster = "raw", .incarnation = static_cast<uint64_t>(id)},
                    .bqual = {.resource = "checked",
                              .branch = static_cast<uint32_t>(statements_.size()),
                              .attempt = 1}};
      statements_.push_back(kind.statements(gid));
      kind.vote_itself(gid, {mark_, std::to_string(connection_id)}, &statements_.back());
      if (gid.bqual.branch < guards_.size())
        guards_[gid.bqual.branch].AddTo(gid, &statements_.back());
    };
    for (const auto& postgres : sessions_.postgres()) {
      add(*adapters::FindKind("postgresql"), postgres->backend_pid());
    }
    add(*adapters::FindKind("mariadb"), sessions_.mariadb().connection_id());
    BranchStatements& last = statements_.back();
    if (!guards_.empty())
      last.commit = "BEGIN NOT ATOMIC " + last.check_primary + "; " + last.commit + "; END";
  }

  // Runs one step in all databases at once; `text` builds its SQL from a branch's statements.
  template <typename Text>
  Status Each(const Text& text) {
    size_t next = 0;
    return sessions_.All(
        [&](Postgres& postgres) { return postgres.Start(text(statements_[next++])); },
        [&] { return sessions_.mariadb().Run(text(statements_.back())); });
  }

  Sessions sessions_;
  const int64_t account_;
  const net::Fd log_;
  std::vector<GuardedSql> guards_;
  const std::string mark_ = RandomUuid();
  std::vector<BranchStatements> statements_;  // Of this transfer; MariaDB's are the last.
};

}  // namespace

Result<std::unique_ptr<Worker>> MakeRawChecked(const House& house, int64_t account) {
  if (house.second_kind != "mariadb") return InvalidArgument("this mode does not support --mysql");
  auto log = house.bare_log->Connect();
  if (!log.ok()) return log.status();
  auto sessions = Sessions::Open(house);
  if (!sessions.ok()) return sessions.status();
  auto worker = std::make_unique<CheckedWorker>(*std::move(sessions), account, *std::move(log));
  if (Status marked = worker->MarkSessions(); !marked.ok()) return marked;
  return std::unique_ptr<Worker>(std::move(worker));
}

Result<std::unique_ptr<Worker>> MakeRawGuarded(const House& house, int64_t account) {
  auto worker = MakeRawChecked(house, account);
  if (!worker.ok()) return worker;
  if (Status added = static_cast<CheckedWorker&>(**worker).AddGuards(); !added.ok()) return added;
  return worker;
}

}  // namespace assent::bench
