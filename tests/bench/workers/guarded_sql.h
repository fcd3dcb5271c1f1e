// The SQL that libassent sends on a self-voting session, for the bare modes.
#pragma once

#include "adapters/common/kinds.h"
#include "tests/bench/workers/sessions.h"

namespace assent::bench {

class GuardedSql {
 public:
  static Result<GuardedSql> For(Postgres& postgres) {
    if (Status sent = postgres.Start(
            "SELECT concat_ws('|', current_user, ' db=' || oid, version()) FROM pg_database WHERE "
            "datname = current_database()");
        !sent.ok())
      return sent;
    auto told = postgres.WaitTold();
    if (!told.ok()) return told.status();
    const size_t first = told->find('|');
    const size_t second = told->find('|', first + 1);
    return GuardedSql({.user = told->substr(0, first),
                       .identity = told->substr(first + 1, second - first - 1),
                       .server = told->substr(second + 1),
                       .verified_session = true});
  }

  // Adds the guards to the statements of Kind::vote_itself.
  void AddTo(const Gid& gid, adapters::BranchStatements* statements) const {
    adapters::FindKind("postgresql")->require_finishable(agent_, statements);
    statements->begin.front() += "; SET assent.committed = '" + ToString(gid) + "'";
    for (const std::string& sql : adapters::FindKind("postgresql")->tag(std::chrono::minutes(1))) {
      statements->begin.front() += "; " + sql;
    }
  }

 private:
  explicit GuardedSql(adapters::FinishingAgent agent) : agent_(std::move(agent)) {}

  adapters::FinishingAgent agent_;
};

}  // namespace assent::bench
