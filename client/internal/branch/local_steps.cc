#include "client/internal/branch/local_steps.h"

#include "base/ids.h"
#include "base/random.h"
#include "client/internal/branch/legacy_steps.h"

namespace assent::client::internal {

Status CheckMember(const std::string& resource, const AppSession& session,
                   std::optional<Dialect> dialect) {
  if (!IsResourceName(resource)) {
    return InvalidArgument("resource '" + resource.substr(0, 2 * kResourceBytesMax) +
                           "' must match [a-z][a-z0-9_]{0,31}");
  }
  if (!dialect) {
    return InvalidArgument("the session of '" + resource +
                           "' has no dialect: pass its Dialect with it");
  }
  if (*dialect == Dialect::kPostgres && !session.tells()) {
    return InvalidArgument("the session of '" + resource +
                           "' returns no results: make its callable return the first field");
  }
  return Ok();
}

LocalSteps MakeLocalSteps(Dialect dialect, const std::string& resource) {
  std::string name = RandomUuid();
  std::erase(name, '-');
  LocalSteps local;
  v1::BranchStatements& sql = local.statements;
  v1::BranchSteps* steps = sql.mutable_steps();
  if (dialect == Dialect::kPostgres) {
    AddPostgresGuardSteps("'" + name + "'", /*marked=*/false, steps);
    sql.set_prepare_tells(true);  // The steps that follow BEGIN then share its round trip.
    sql.add_begin("BEGIN");
    sql.set_one_phase_commit("COMMIT");
    sql.add_abandon("ROLLBACK");
    return local;
  }
  const std::string xid = "'" + name + "','" + resource + "',1095978572";
  sql.add_begin("XA START " + xid);
  sql.add_prepare("XA END " + xid);
  sql.set_one_phase_commit("XA COMMIT " + xid + " ONE PHASE");
  sql.add_abandon("XA END " + xid);
  sql.add_abandon("XA ROLLBACK " + xid);
  local.local_name = std::move(name);
  return local;
}

void CompletePromotedSteps(const std::string& token, const v1::BranchSteps& local,
                           v1::BranchStatements* statements) {
  v1::BranchSteps* steps = statements->mutable_steps();
  if (steps->tied_to_session()) return;
  for (std::string& sql : *statements->mutable_prepare()) {
    constexpr std::string_view kPlace = "{}";
    const size_t at = sql.find(kPlace);
    if (at != std::string::npos) sql.replace(at, kPlace.size(), token);
  }
  steps->set_marker_check(local.marker_check());
  steps->set_trace_check(local.trace_check());
  steps->set_ended_token(local.ended_token());
  steps->set_release_trap(local.release_trap());
}

}  // namespace assent::client::internal
