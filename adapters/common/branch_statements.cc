#include "adapters/common/branch_statements.h"

#include "adapters/common/anchor.h"
#include "adapters/common/own_vote_sql.h"
#include "adapters/common/xid.h"
#include "base/concat.h"

namespace assent::adapters {
namespace {

constexpr std::string_view kEndedToken = "the Assent transaction was ended on this connection";
constexpr std::string_view kTrapToken = "COMMIT is not allowed in an Assent transaction";

// The server assembles the token, because some drivers quote the query in every error.
std::string FailIfSql(std::string_view condition, std::string_view token) {
  return Concat({"SELECT (CASE WHEN ", condition, " THEN concat('", token.substr(0, 1), "', '",
                 token.substr(1), "') ELSE '0' END)::int"});
}

std::string WithGidParameter(std::string check, const Gid& gid) {
  const std::string literal = PostgresLiteral(gid);
  const size_t at = check.find(literal);
  if (at != std::string::npos) check.replace(at, literal.size(), "$1");
  return check;
}

void AddAnchor(const Kind& kind, const Gid& gid, const BranchTerms& terms, BranchStatements* to) {
  if (terms.proof == history::Proof::kRow && kind.add_session_anchor != nullptr &&
      (terms.promotion || HasCompoundPrepare(*to))) {
    const std::string local_name = terms.promotion ? terms.promotion->local_name : "";
    kind.add_session_anchor({.gid = gid, .run = terms.run, .local_name = local_name}, terms.anchor,
                            to);
  } else if (terms.left_to_agent && !terms.promotion && kind.add_anchor != nullptr) {
    kind.add_anchor(AnchorSql(gid, terms.anchor), to);
  }
}

}  // namespace

void AddPostgresSteps(const Gid& gid, BranchStatements* to) {
  const std::string id = PostgresLiteral(gid);
  BranchSteps& steps = to->steps;
  steps.commit = {to->commit};
  steps.rollback = {to->rollback};
  if (steps.serializable) steps.begin_inside = {"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"};
  (to->prepare_tells ? steps.begin_inside.emplace_back() : steps.marker) =
      "SET LOCAL assent.gid = " + id;
  steps.marker_check =
      FailIfSql("current_setting('assent.gid', true) IS DISTINCT FROM " + id, kEndedToken);
  steps.ended_token = kEndedToken;
  // COMMIT evaluates a cursor WITH HOLD, and rolls back if that fails.
  steps.commit_trap =
      "DECLARE assent_guard CURSOR WITH HOLD FOR " + FailIfSql("random() < 2", kTrapToken);
  steps.trap_token = kTrapToken;
  steps.release_trap = "CLOSE assent_guard";
  steps.commit_trace = "SET assent.committed = " + id;
  steps.trace_check = FailIfSql("current_setting('assent.committed', true) = " + id, kEndedToken);
}

// A demoted server still executes XA statements, which the new primary never sees.
void AddXaSteps(const Gid& gid, BranchStatements* to) {
  const bool compound = HasCompoundPrepare(*to);
  const auto on_primary = [&](const std::string& sql) -> std::vector<std::string> {
    if (!compound) return {to->check_primary, sql};
    return {Concat({"BEGIN NOT ATOMIC ", to->check_primary, "; ", sql, "; END"})};
  };
  BranchSteps& steps = to->steps;
  steps.tied_to_session = true;
  steps.commit = on_primary(to->commit);
  steps.rollback = on_primary(to->rollback);
  if (!compound) return;
  const std::string id = XaLiteral(gid);
  steps.prepare_unmarked = {"XA END " + id, to->check_primary, "XA PREPARE " + id};
}

BranchStatements StatementsFor(const Kind& kind, const Gid& gid, const BranchTerms& terms) {
  BranchStatements statements = kind.statements(gid);
  BranchSteps& steps = statements.steps;
  steps.serializable = terms.serializable;
  if (terms.serializable) kind.order_commit(gid, &statements);
  if (terms.mark && kind.vote_itself != nullptr && (terms.tells || !kind.vote_needs_answer)) {
    kind.vote_itself(gid, *terms.mark, &statements);
  }
  if (kind.require_finishable != nullptr && !terms.agent.user.empty()) {
    kind.require_finishable(terms.agent, &statements);
  }
  if (terms.one_phase && statements.prepare_tells && kind.commit_in_one_phase != nullptr) {
    kind.commit_in_one_phase(gid, &statements);
  }
  if (statements.prepare_tells && kind.add_proof != nullptr) {
    kind.add_proof(terms.proof, *terms.mark, &statements);
  }
  if (kind.tag != nullptr) statements.tag = kind.tag(terms.remaining);
  kind.add_steps(gid, &statements);
  if (terms.plans && statements.prepare_tells) {
    steps.prepare_check_plan = WithGidParameter(statements.prepare.front(), gid);
    steps.one_phase_check_plan = WithGidParameter(statements.one_phase_check, gid);
  }
  if (terms.promotion) kind.promote(gid, *terms.promotion, &statements);
  if (!terms.anchor.empty()) AddAnchor(kind, gid, terms, &statements);
  if (terms.outbox) kind.add_seal(kind.seal_sql(gid.gtrid, *terms.outbox), &statements);
  return statements;
}

}  // namespace assent::adapters
