// The SQL that libassent sends on a self-voting session, for the bare modes.
#pragma once

#include "adapters/common/kinds.h"
#include "tests/bench/sessions.h"

namespace assent::bench {

class GuardedSql {
 public:
  static Result<GuardedSql> For(Postgres& postgres) {
    if (Status sent = postgres.Start("SELECT current_user || ' db=' || oid FROM pg_database WHERE "
                                     "datname = current_database()");
        !sent.ok())
      return sent;
    auto told = postgres.WaitTold();
    if (!told.ok()) return told.status();
    return GuardedSql(*std::move(told));
  }

  // Adds the guards to the statements of Kind::vote_itself.
  void AddTo(const Gid& gid, adapters::BranchStatements* statements) const {
    adapters::FindKind("postgresql")
        ->require_finishable(identity_.substr(0, identity_.find(' ')), identity_, statements);
    statements->begin.front() += "; SET assent.committed = '" + ToString(gid) + "'";
    for (const std::string& sql : adapters::FindKind("postgresql")->tag(std::chrono::minutes(1))) {
      statements->begin.front() += "; " + sql;
    }
  }

 private:
  explicit GuardedSql(std::string identity) : identity_(std::move(identity)) {}

  std::string identity_;
};

}  // namespace assent::bench
