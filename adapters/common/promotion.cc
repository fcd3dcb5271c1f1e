#include "adapters/common/promotion.h"

#include <utility>

#include "adapters/common/own_vote_sql.h"
#include "adapters/common/xid.h"
#include "base/concat.h"

namespace assent::adapters {
namespace {

constexpr size_t kLocalNameBytes = 32;
constexpr std::string_view kNameKey = "name=";

// The binary form does not depend on the session's settings.
constexpr std::string_view kTransactionStartSql =
    "pg_catalog.encode(pg_catalog.timestamptz_send(pg_catalog.now()), 'hex')";

void ReplaceInSql(std::string_view old_text, const std::string& new_text, std::string* sql) {
  for (size_t at = sql->find(old_text); at != std::string::npos;
       at = sql->find(old_text, at + new_text.size())) {
    sql->replace(at, old_text.size(), new_text);
  }
}

// Covers the statements that end the branch or check it first.
void ReplaceInEndings(std::string_view old_text, const std::string& new_text,
                      BranchStatements* to) {
  BranchSteps& steps = to->steps;
  for (std::string* sql : {&to->commit, &to->rollback, &to->one_phase_check, &to->one_phase_commit,
                           &steps.marker_check}) {
    ReplaceInSql(old_text, new_text, sql);
  }
  for (auto* list :
       {&to->prepare, &to->abandon, &steps.commit, &steps.rollback, &steps.prepare_unmarked}) {
    for (std::string& sql : *list) ReplaceInSql(old_text, new_text, &sql);
  }
}

}  // namespace

bool IsLocalName(std::string_view text) {
  return text.size() == kLocalNameBytes &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string LocalXaLiteral(std::string_view name, std::string_view resource) {
  return Concat({"'", name, "','", resource, "',", std::to_string(kLocalXidFormatId)});
}

std::string NamesTable(const std::string& database) {
  std::string quoted = database;
  ReplaceInSql("`", "``", &quoted);
  return Concat({"`", quoted, "`.assent_names"});
}

std::string WithLocalName(const std::string& name, const std::string& evidence) {
  if (name.empty() || evidence.starts_with(kNameKey)) return evidence;
  return Concat({kNameKey, name, " ", evidence});
}

std::string TakeLocalName(std::string* evidence) {
  if (!evidence->starts_with(kNameKey)) return "";
  std::string name = evidence->substr(kNameKey.size(), kLocalNameBytes);
  if (!IsLocalName(name)) return "";
  evidence->erase(0, kNameKey.size() + kLocalNameBytes + 1);
  return name;
}

ManualSql ManualSqlOf(const Kind& kind, const Gid& gid, std::string evidence) {
  ManualSql sql = kind.manual_sql(gid);
  const std::string name = TakeLocalName(&evidence);
  if (name.empty()) return sql;
  for (std::string* statement : {&sql.commit, &sql.rollback}) {
    ReplaceInSql(XaLiteral(gid), LocalXaLiteral(name, gid.bqual.resource), statement);
  }
  return sql;
}

Status CheckPromotion(const Kind& kind, const std::string& local_name) {
  if (!kind.needs_local_name || !local_name.empty()) return Ok();
  return InvalidArgument(Concat({"app_held.local_name is empty, but ", kind.product,
                                 " can promote only a transaction that began with XA START: pass "
                                 "its name"}));
}

// ROLLBACK TO SAVEPOINT would undo a setting or a cursor, but not the transaction's start time.
void PromoteOnPostgres(const Gid& gid, const Promotion& /*promotion*/, BranchStatements* to) {
  constexpr std::string_view kGidSetting = "current_setting('assent.gid', true)";
  ReplaceInEndings(
      kGidSetting,
      Concat({"(CASE ", kTransactionStartSql, " WHEN '{}' THEN ", PostgresLiteral(gid), " END)"}),
      to);
  BranchSteps& steps = to->steps;
  ReplaceInSql(kGidSetting, std::string(kTransactionStartSql), &steps.prepare_check_plan);
  steps = {.commit = std::move(steps.commit),
           .rollback = std::move(steps.rollback),
           .promote = std::exchange(to->tag, {}),
           .other_session_token = std::move(steps.other_session_token),
           .marker_check = std::move(steps.marker_check),
           .ended_token = std::move(steps.ended_token),
           .prepare_check_plan = std::move(steps.prepare_check_plan),
           .position = std::move(steps.position)};
  steps.promote.push_back(Concat({"SELECT ", kTransactionStartSql}));
  to->begin.clear();
}

void PromoteOnXa(const Gid& gid, const Promotion& promotion, BranchStatements* to) {
  ReplaceInEndings(XaLiteral(gid), LocalXaLiteral(promotion.local_name, gid.bqual.resource), to);
  const std::string insert = "INSERT INTO " + NamesTable(promotion.database) + " (name, gid) ";
  const std::string record =
      Concat({insert, "VALUES ('", promotion.local_name, "', '", ToString(gid), "')"});
  to->begin.clear();
  // This only checks the table and the privilege. ROLLBACK TO SAVEPOINT could undo an early row,
  // and on MySQL that leaves a gap lock which blocks all other promoted branches.
  to->steps.promote = {insert + "SELECT '', '' FROM DUAL WHERE FALSE"};
  if (!HasCompoundPrepare(*to)) {
    to->prepare.insert(to->prepare.begin(), record);
    return;
  }
  std::string& compound = to->prepare.front();
  compound.insert(compound.find("XA END "), record + "; ");
  to->steps.prepare_unmarked.insert(to->steps.prepare_unmarked.begin(), record);
}

}  // namespace assent::adapters
