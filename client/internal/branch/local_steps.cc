#include "client/internal/branch/local_steps.h"

#include "base/ids.h"
#include "base/random.h"
#include "client/internal/branch/legacy_steps.h"

namespace assent::client::internal {
namespace {

// MariaDB does not recover XA COMMIT ... ONE PHASE if it has a binary log, so the transaction is
// then marked and prepared (docs/internals/promotion.md). MySQL ignores the comments.
constexpr char kLocalEnd[] =
    "/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290, "
    "1665, 1792 XA END {xid}; BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN "
    "('0', 'OFF') THEN SET @assent_before = IFNULL(@assent_writes, 0), @assent_writes = (SELECT "
    "SUM(variable_value) FROM information_schema.session_status WHERE variable_name IN "
    "('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); IF @assent_writes <> @assent_before "
    "THEN BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); BEGIN SET STATEMENT lock_wait_timeout "
    "= 0 FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO assent_names (name, gid) VALUES (''{name}'', "
    "''local ', @@server_id, ' ', CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() "
    "<< 8 >> 32, ''')'); SET @assent_writes = @assent_writes + 1; END; END; END IF; END IF; */ XA "
    "END {xid} /*M! ; END; END */";
constexpr char kLocalCommit[] =
    "/*M! IF @@log_bin AND @@sql_log_bin THEN BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; BEGIN IF "
    "CONCAT(@@read_only) NOT IN ('0', 'OFF') THEN XA COMMIT {xid}; END IF; END; END; XA PREPARE "
    "{xid}; BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO ="
    " 1180, MESSAGE_TEXT = 'assent: the commit was interrupted, and its outcome is unknown'; "
    "BEGIN XA COMMIT {xid}; END; END; ELSE */ XA COMMIT {xid} ONE PHASE /*M! ; END IF */";

std::string FillLocal(std::string sql, const std::string& xid, const std::string& name) {
  const auto replace = [&sql](std::string_view place, const std::string& value) {
    for (size_t at = sql.find(place); at != std::string::npos; at = sql.find(place, at)) {
      sql.replace(at, place.size(), value);
    }
  };
  replace("{xid}", xid);
  replace("{name}", name);
  return sql;
}

}  // namespace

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
  sql.add_prepare(FillLocal(kLocalEnd, xid, name));
  sql.set_one_phase_commit(FillLocal(kLocalCommit, xid, name));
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
