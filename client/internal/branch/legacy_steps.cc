#include "client/internal/branch/legacy_steps.h"

#include <string_view>

namespace assent::client::internal {

void AddPostgresGuardSteps(const std::string& gid_literal, bool marked, v1::BranchSteps* steps) {
  const auto fail_if = [&](const std::string& setting, const char* comparison) {
    return "SELECT (CASE WHEN current_setting('assent." + setting + "', true) " + comparison + " " +
           gid_literal + " THEN concat('assent: branch', ' was left') ELSE '0' END)::int";
  };
  if (!marked) steps->set_marker("SET LOCAL assent.gid = " + gid_literal);
  steps->set_marker_check(fail_if("gid", "IS DISTINCT FROM"));
  steps->set_ended_token("assent: branch was left");
  steps->set_commit_trace("SET assent.committed = " + gid_literal);
  steps->set_trace_check(fail_if("committed", "="));
  steps->set_commit_trap(
      "DECLARE assent_guard CURSOR WITH HOLD FOR SELECT concat('COMMIT is not allowed in an Assent "
      "transaction')::int");
  steps->set_release_trap("CLOSE assent_guard");
}

void AddLegacySteps(const std::string& mark, v1::BranchStatements* statements) {
  if (statements->has_steps()) return;
  v1::BranchSteps* steps = statements->mutable_steps();
  const bool marked = !statements->mark().empty();
  if (marked) steps->set_other_session_token("session " + mark + " was reset");
  constexpr std::string_view kCommit = "COMMIT PREPARED ";
  if (statements->commit().starts_with(kCommit)) {
    AddPostgresGuardSteps(statements->commit().substr(kCommit.size()), marked, steps);
  }
  steps->set_tied_to_session(statements->commit().starts_with("XA "));
  const std::string check = steps->tied_to_session() ? statements->check_primary() : "";
  const auto finish = [&](const std::string& sql, auto* to) {
    if (!check.empty() && marked)
      return to->Add("BEGIN NOT ATOMIC " + check + "; " + sql + "; END");
    if (!check.empty()) to->Add(std::string(check));
    to->Add(std::string(sql));
  };
  finish(statements->commit(), steps->mutable_commit());
  finish(statements->rollback(), steps->mutable_rollback());
}

}  // namespace assent::client::internal
