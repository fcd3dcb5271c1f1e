#include "adapters/postgres/finish/one_phase.h"

#include "adapters/common/kinds.h"
#include "adapters/postgres/sql/evidence.h"
#include "base/mutant.h"

namespace assent::adapters::postgres {

namespace {

// Removes the run from "xid=<xid>@<run> ...", and returns it. Empty if there is none.
std::string TakeRun(std::string* evidence) {
  const size_t at = evidence->find('@');
  const size_t end = evidence->find(' ');
  if (at >= end || end == std::string::npos) return "";
  std::string run = evidence->substr(at + 1, end - at - 1);
  evidence->erase(at, end - at);
  return run;
}

// A snapshot's xmax does not distinguish an unassigned xid from a running one, so this relies on
// error 22023, which pg_xact_status raises for an unassigned xid.
Result<std::string> StatusOfXid(Connection& connection, uint64_t xid) {
  const auto status = connection.Run("SELECT pg_xact_status('" + std::to_string(xid) + "'::xid8)");
  const auto* failure = std::get_if<Failure>(&status);
  if (failure == nullptr) return std::string(std::get<PgResult>(status).Text(0, 0));
  if (failure->code == "22023") return std::string("aborted");
  return Unavailable(failure->Text());
}

void JudgeStatus(const std::string& status, bool same_run, bool same_timeline,
                 branch::Inspection* to) {
  to->evidence += status.empty() ? "no longer known" : status;
  if (!same_run && !same_timeline) {
    to->evidence += ", but it ran on another timeline, whose server may have committed it";
    return;
  }
  if (status == "aborted") to->found = branch::Found::kRolledBack;
  if (status == "in progress") to->found = branch::Found::kAttached;
  if (status != "committed") return;
  if (same_run || MutantOn(Mutant::kOnePhaseTrustsReusedId)) {
    to->found = branch::Found::kCommitted;
  } else {
    to->evidence += ", but the server has restarted, and may have assigned that xid again";
  }
}

}  // namespace

Result<std::vector<branch::Inspection>> ReadOnePhaseOutcomes(Connection& connection,
                                                             const InspectRequest& request) {
  const auto facts = connection.Facts();
  if (const auto* failure = std::get_if<Failure>(&facts)) return Unavailable(failure->Text());
  const auto& server = std::get<ServerFacts>(facts);
  if (server.in_recovery) return Unavailable("the server is a standby and may lack recent commits");
  const auto current_run = connection.Run("SELECT " + std::string(kPostgresRunSql));
  if (const auto* failure = std::get_if<Failure>(&current_run)) return Unavailable(failure->Text());

  std::vector<branch::Inspection> outcomes;
  for (InspectedBranch asked : request.branches) {
    branch::Inspection& outcome = outcomes.emplace_back(branch::Inspection{.gid = asked.gid});
    const std::string run = TakeRun(&asked.evidence);
    const auto evidence = ParseEvidence(asked.evidence);
    if (run.empty() || !evidence || evidence->identity != server.identity) {
      outcome.evidence =
          "the evidence is not that of a one-phase commit on " + ToString(server.identity);
      continue;
    }
    const Result<std::string> status = StatusOfXid(connection, evidence->xid);
    if (!status.ok()) return status.status();
    outcome.evidence = "pg_xact_status of transaction " + std::to_string(evidence->xid) + " is ";
    JudgeStatus(*status, run == std::get<PgResult>(current_run).Text(0, 0),
                evidence->timeline == server.timeline, &outcome);
  }
  return outcomes;
}

}  // namespace assent::adapters::postgres
