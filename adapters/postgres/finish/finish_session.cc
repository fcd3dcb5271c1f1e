#include "adapters/postgres/finish/finish_session.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "adapters/common/commit_order.h"
#include "adapters/common/current_server.h"
#include "adapters/common/xid.h"
#include "adapters/postgres/branch/order_guard.h"
#include "adapters/postgres/finish/look_up.h"
#include "adapters/postgres/locks/lock_waits.h"
#include "adapters/postgres/locks/open_sessions.h"
#include "adapters/postgres/sql/classify.h"
#include "adapters/postgres/sql/evidence.h"
#include "adapters/postgres/sql/owner.h"
#include "adapters/postgres/sql/wal_access.h"

namespace assent::adapters::postgres {
namespace {

constexpr char kDenied[] = "42501";
// The end of the WAL, and its timeline.
constexpr char kLogEnd[] =
    "SELECT lsn, ('x' || left(pg_walfile_name(lsn), 8))::bit(32)::int"
    " FROM pg_current_wal_insert_lsn() lsn";

FinishAnswer NoEffect(FinishAnswer answer) {
  answer.no_effect = true;
  return answer;
}

std::string FinishSqlOf(Decision decision, const Gid& gid) {
  return (decision == Decision::kCommit ? "COMMIT PREPARED " : "ROLLBACK PREPARED ") +
         PostgresLiteral(gid);
}

// To finish a branch, the server searches its list from the start, and then moves the last entry
// into the gap (LockGXact and RemoveGXact in twophase.c). In this order it always finds the branch
// near the start, however long the list is.
void SortForEnding(std::vector<PreparedBranch>* branches) {
  constexpr ptrdiff_t kNear = 64;
  if (std::ssize(*branches) > kNear) std::reverse(branches->begin() + kNear, branches->end());
}

Status ToStatus(const std::string& what, const Failure& failure) {
  std::string text = what + failure.Text();
  return failure.code == kDenied ? PermissionDenied(std::move(text)) : Unavailable(std::move(text));
}

}  // namespace

PostgresFinishSession::PostgresFinishSession(const ConnectOptions& options,
                                             std::unique_ptr<Connection> connection,
                                             std::shared_ptr<VotePositions> positions)
    : cluster_(options.cluster),
      resource_(options.resource),
      current_server_(options.current_server),
      connection_(std::move(connection)),
      positions_(std::move(positions)) {
  (void)WhyNotPrimary();  // Reads the timeline. The first call repeats any error.
}

PostgresFinishSession::Task PostgresFinishSession::TaskOf(const FinishOrder& order) const {
  const bool commit = order.decision == Decision::kCommit;
  return {.decision = order.decision,
          .gid = order.gid,
          .evidence = order.evidence,
          .journal = order.journal,
          .what = std::string(commit ? "COMMIT" : "ROLLBACK") + " PREPARED of " +
                  ToString(order.gid) + " on " + resource_};
}

FinishAnswer PostgresFinishSession::Commit(const Gid& gid, const Evidence& evidence,
                                           JournalState journal) {
  const FinishOrder order{Decision::kCommit, gid, evidence, journal};
  return Do(TaskOf(order));
}

FinishAnswer PostgresFinishSession::Rollback(const Gid& gid, const Evidence& evidence) {
  const FinishOrder order{Decision::kAbort, gid, evidence};
  return Do(TaskOf(order));
}

// In the common case, one round trip serves all orders. After any other reply, that order is
// handled individually and its statement is sent again, which is idempotent.
std::vector<FinishAnswer> PostgresFinishSession::FinishAll(const std::vector<FinishOrder>& orders) {
  std::vector<std::string> verbs;
  for (const FinishOrder& order : orders) {
    if (IsOurs(order.gid, cluster_, resource_))
      verbs.push_back(FinishSqlOf(order.decision, order.gid));
  }
  std::vector<Outcome<PgResult>> said;
  connection_->ForgetReports();
  const bool together = verbs.size() == orders.size() && !connection_->lost();
  if (together) {
    const std::vector<XidEvidence> unnoted = UnnotedVotes(orders);
    if (!unnoted.empty()) verbs.insert(verbs.begin(), kLogEnd);
    said = connection_->RunEach(verbs);
    if (!unnoted.empty()) {
      NoteVotes(unnoted, said.front());
      said.erase(said.begin());
    }
  }
  std::vector<FinishAnswer> answers;
  // The server does not report which of the statements did not wait for the standby.
  const bool unreplicated = connection_->reports().unreplicated;
  for (size_t i = 0; i < orders.size(); ++i) {
    const Task task = TaskOf(orders[i]);
    const auto* failure = together ? std::get_if<Failure>(&said[i]) : nullptr;
    if (together && failure == nullptr) {
      answers.push_back(DoneAnswer(task, unreplicated));
    } else if (failure != nullptr && failure->lost) {
      answers.push_back(AskAgain(task, *failure));
    } else {
      answers.push_back(Do(task));
    }
  }
  return answers;
}

std::vector<XidEvidence> PostgresFinishSession::UnnotedVotes(
    const std::vector<FinishOrder>& orders) const {
  std::vector<XidEvidence> votes;
  for (const FinishOrder& order : orders) {
    const auto vote = ParseEvidence(order.evidence);
    if (order.decision == Decision::kCommit && vote && !IsSubstituteTimeline(vote->timeline) &&
        !positions_->HasNoted(*vote)) {
      votes.push_back(*vote);
    }
  }
  return votes;
}

void PostgresFinishSession::NoteVotes(const std::vector<XidEvidence>& votes,
                                      const Outcome<PgResult>& log_end) {
  const auto* end = std::get_if<PgResult>(&log_end);
  if (end == nullptr) return;
  for (const XidEvidence& vote : votes) {
    if (vote.timeline != end->Number(0, 1)) continue;
    positions_->Note(vote, {.to = LsnOf(end->Text(0, 0))});
  }
}

FinishAnswer PostgresFinishSession::Answer(const Task& task, Finish finish,
                                           const std::string& detail,
                                           const std::string& code) const {
  return {.finish = finish,
          .code = code,
          .detail = task.what + ": " + detail,
          .session_lost = connection_->lost()};
}

FinishAnswer PostgresFinishSession::AskAgain(const Task& task, const Failure& failure) const {
  return Answer(task, Finish::kTransient, failure.Text(), failure.code);
}

FinishAnswer PostgresFinishSession::DoneAnswer(const Task& task, bool unreplicated) const {
  // The statement has proved that this server inherited the branch.
  if (const auto vote = ParseEvidence(task.evidence); vote && vote->timeline != server_.timeline) {
    positions_->Listed(task.gid, server_.timeline);
  }
  if (task.decision != Decision::kCommit || !unreplicated)
    return Answer(task, Finish::kDone, "done");
  // A failover would bring the prepared branch back. The retry waits for the standby.
  return Answer(task, Finish::kTransient,
                "done locally, but the wait for the synchronous standby was interrupted");
}

FinishAnswer PostgresFinishSession::Do(const Task& task) {
  if (!IsOurs(task.gid, cluster_, resource_)) {
    return NoEffect(Answer(task, Finish::kRefused,
                           "not a branch of cluster " + cluster_ + ", resource " + resource_ +
                               "; refusing to finish it"));
  }
  if (connection_->lost()) {
    return NoEffect(Answer(task, Finish::kTransient, "the session is lost; open a new one"));
  }
  const std::string verb = FinishSqlOf(task.decision, task.gid);
  connection_->ForgetReports();
  auto answer = connection_->Run(verb);
  if (auto* denied = std::get_if<Failure>(&answer); denied && denied->code == kDenied) {
    auto missing = BecomeOwner(PostgresLiteral(task.gid));
    if (auto* failure = std::get_if<Failure>(&missing)) return NoEffect(AskAgain(task, *failure));
    if (const std::string& grant = std::get<std::string>(missing); !grant.empty()) {
      return NoEffect(Answer(task, Finish::kRefused, denied->Text() + "; " + grant, kDenied));
    }
    answer = connection_->Run(verb);
  }
  if (std::holds_alternative<PgResult>(answer)) {
    return DoneAnswer(task, connection_->reports().unreplicated);
  }
  const Failure& failure = std::get<Failure>(answer);
  if (failure.lost) return AskAgain(task, failure);
  switch (ReplyOfFinish(failure.code)) {
    case FinishReply::kAbsent:
      return NoEffect(ExplainAbsence(task));
    case FinishReply::kReadOnlyServer:
      // Only a server in recovery refuses this statement as read-only.
      connection_->Drop();
      return NoEffect(AskAgain(task, failure));
    case FinishReply::kUncleanSession:
      connection_->Drop();
      return NoEffect(AskAgain(task, failure));
    case FinishReply::kAskAgain:
      return AskAgain(task, failure);
    case FinishReply::kRefused:
      return NoEffect(Answer(task, Finish::kRefused, failure.Text(), failure.code));
  }
  return AskAgain(task, failure);
}

Outcome<std::string> PostgresFinishSession::BecomeOwner(const std::string& literal) {
  auto answer = connection_->Run(
      "SELECT quote_ident(owner), owner = session_user, " + MayBecome("owner") + ", " +
      GrantNeeded("owner") +
      " FROM pg_prepared_xacts WHERE database = current_database() AND gid = " + literal);
  if (auto* failure = std::get_if<Failure>(&answer)) return *failure;
  const PgResult& owner = std::get<PgResult>(answer);
  if (owner.rows() == 0) return std::string();
  const auto text = [&owner](int column) { return std::string(owner.Text(0, column)); };
  if (text(2) != "t") {
    return text(3).empty() ? "its owner is a role that was dropped: a superuser must finish it"
                           : "this user is not a member of the role that owns it: " + text(3);
  }
  if (text(1) == "t") {
    if (auto failure = BecomeSelf()) return *failure;
    return std::string();
  }
  const std::string role = text(0);
  auto became = connection_->Run("SET ROLE " + role);
  if (auto* failure = std::get_if<Failure>(&became)) return *failure;
  role_ = role;
  return std::string();
}

std::optional<Failure> PostgresFinishSession::BecomeSelf() {
  if (role_.empty()) return std::nullopt;
  auto answer = connection_->Run("SET ROLE NONE");
  if (auto* failure = std::get_if<Failure>(&answer)) return *failure;
  role_.clear();
  return std::nullopt;
}

Outcome<std::string> PostgresFinishSession::WhyNotPrimary() {
  if (auto failure = BecomeSelf()) return *failure;
  auto facts = connection_->Facts();
  if (auto* failure = std::get_if<Failure>(&facts)) return *failure;
  server_ = std::get<ServerFacts>(facts);
  positions_->NotePromotion(server_);
  return WhyStandby();
}

// A standby lists nothing, whatever its primary holds. A primary never becomes a standby during a
// session, so later queries on this session are also answered by a primary.
std::string PostgresFinishSession::WhyStandby() const {
  if (!server_.in_recovery) return "";
  return "the server (" + ToString(server_.identity) +
         ") is a standby and may lack prepared branches";
}

FinishAnswer PostgresFinishSession::ExplainAbsence(const Task& task) {
  auto why = WhyNotPrimary();
  if (auto* failure = std::get_if<Failure>(&why)) return AskAgain(task, *failure);
  const std::optional<XidEvidence> evidence = EvidenceOf(task);
  std::string problem = std::get<std::string>(why);
  if (evidence && evidence->identity != server_.identity) {
    if (problem.empty() && current_server_ != nullptr &&
        current_server_->IsAccepted(ToString(server_.identity))) {
      return Answer(task, task.decision == Decision::kCommit ? Finish::kHazard : Finish::kDone,
                    "not found; it was prepared on " + ToString(evidence->identity) +
                        ", which this database has replaced: check the data",
                    "42704");
    }
    problem = "the branch was prepared on " + ToString(evidence->identity) + ", but this is " +
              ToString(server_.identity) +
              ": correct the resource's address, or restore that database";
  }
  if (!problem.empty()) {
    connection_->Drop();
    return Answer(task, Finish::kTransient, problem, "42704");
  }

  auto listed =
      connection_->Run("SELECT FROM pg_prepared_xacts WHERE gid = " + PostgresLiteral(task.gid));
  if (auto* failure = std::get_if<Failure>(&listed)) return AskAgain(task, *failure);
  if (std::get<PgResult>(listed).rows() != 0) {
    return Answer(task, Finish::kTransient, "it was not found, but is listed now", "42704");
  }

  if (!evidence) {
    return WithoutStatus(task, task.evidence.empty() ? "no evidence was given"
                                                     : "evidence \"" + task.evidence +
                                                           "\" is invalid for PostgreSQL");
  }
  if (positions_->Has(server_, task.gid, *evidence) == Reached::kNo) {
    return Answer(
        task, task.decision == Decision::kCommit ? Finish::kHeuristicRollback : Finish::kDone,
        "not found; the server was promoted without having received its PREPARE", "42704");
  }
  // A transaction leaves the listing only after its outcome is recorded, so this status is final.
  auto status =
      connection_->Run("SELECT pg_xact_status('" + std::to_string(evidence->xid) + "'::xid8)");
  if (auto* failure = std::get_if<Failure>(&status)) {
    // 22023: this server has not reached the xid, so it has no changes of that transaction.
    if (failure->code == "22023") return FromStatus(task, *evidence, "aborted");
    return AskAgain(task, *failure);
  }
  const PgResult& word = std::get<PgResult>(status);
  if (word.IsNull(0, 0)) {
    return WithoutStatus(task, "the server no longer has the status of transaction " +
                                   std::to_string(evidence->xid) + ", which is too old");
  }
  return FromStatus(task, *evidence, std::string(word.Text(0, 0)));
}

std::optional<XidEvidence> PostgresFinishSession::EvidenceOf(const Task& task) const {
  const auto vote = ParseEvidence(task.evidence);
  return vote ? std::optional(positions_->AsKnownTo(server_, task.gid, *vote)) : std::nullopt;
}

bool PostgresFinishSession::HistoryUnknown(const XidEvidence& vote) const {
  return vote.timeline != server_.timeline &&
         (IsSubstituteTimeline(vote.timeline) || IsSubstituteTimeline(server_.timeline));
}

FinishAnswer PostgresFinishSession::FromStatus(const Task& task, const XidEvidence& evidence,
                                               const std::string& status) {
  std::string detail = "not found, and pg_xact_status of " + task.evidence + " is " + status;
  bool commit = task.decision == Decision::kCommit;
  if (status == "committed" && HistoryUnknown(evidence)) {
    return Answer(
        task, Finish::kHazard,
        detail +
            "; but the server may have restarted or failed over since the vote, and without WAL "
            "functions the xid can't be attributed to this branch: check the data",
        "42704");
  }
  if (status == "committed" && evidence.timeline != server_.timeline) {
    return WithoutStatus(task, "the server reports that " + task.evidence +
                                   " committed, but its timeline is " +
                                   std::to_string(server_.timeline) +
                                   " now, where the xid may be another transaction's");
  }
  if (status == "committed") {
    const Status confirmed = commit ? ConfirmReplicated() : Ok();
    if (!confirmed.ok()) {
      return Answer(task, Finish::kTransient, detail + "; but " + confirmed.message(), "42704");
    }
    return Answer(task, commit ? Finish::kDone : Finish::kHeuristicCommit, detail, "42704");
  }
  if (status == "aborted") {
    return Answer(task, commit ? Finish::kHeuristicRollback : Finish::kDone, detail, "42704");
  }
  return Answer(task, Finish::kTransient, detail, "42704");
}

FinishAnswer PostgresFinishSession::WithoutStatus(const Task& task, const std::string& why) {
  std::string detail = "not found; " + why;
  const auto evidence = EvidenceOf(task);
  const Holder holder = evidence ? evidence->holder : Holder::kAgent;
  // A statement sent to the previous server may have been lost together with the vote. For a branch
  // that its application commits, the vote's WAL position may never have been recorded; its absence
  // then counts as that commit.
  const bool lost = evidence && (holder != Holder::kAppFinishes || HistoryUnknown(*evidence)) &&
                    !SurelyReached(*evidence, server_.timeline);
  if (task.decision == Decision::kCommit && lost) {
    return Answer(task, Finish::kHazard,
                  detail +
                      "; a failover may have lost it, since this server is not known to have "
                      "received its vote: check the data",
                  "42704");
  }
  if (task.decision == Decision::kCommit && task.journal != JournalState::kNothing) {
    return Answer(task, Finish::kDone,
                  detail + "; the journal records that it was " +
                      (task.journal == JournalState::kDone ? "done" : "about to be done") + " here",
                  "42704");
  }
  if (task.decision == Decision::kAbort && task.evidence.empty()) {
    return Answer(task, Finish::kDone, detail + "; so it never voted yes", "42704");
  }
  if (task.decision == Decision::kCommit && holder == Holder::kAppFinishes) {
    return Answer(task, Finish::kDone, detail + "; the application was responsible for its commit",
                  "42704");
  }
  if (task.decision == Decision::kAbort && holder != Holder::kAgent) {
    return Answer(task, Finish::kDone, detail + "; the application is allowed to roll it back",
                  "42704");
  }
  return Answer(task, Finish::kHazard, detail + "; its outcome is unknown", "42704");
}

Result<std::vector<PreparedBranch>> PostgresFinishSession::Recover() {
  const std::string what = "listing prepared branches on " + resource_ + ": ";
  if (connection_->lost()) return Unavailable(what + "the session is lost; open a new one");
  auto why = WhyNotPrimary();
  if (auto* failure = std::get_if<Failure>(&why)) {
    return ToStatus(what, *failure);
  }
  if (const std::string& problem = std::get<std::string>(why); !problem.empty()) {
    connection_->Drop();  // Its address may now lead to the new primary.
    return Unavailable(what + problem);
  }

  // The snapshot is in a subquery: as a plain column it would be computed for each row, and sort
  // all prepared transactions each time.
  auto answer = connection_->Run(
      "SELECT gid, transaction::text, (SELECT pg_snapshot_xmax(pg_current_snapshot()))::text,"
      " greatest(0, floor(extract(epoch FROM clock_timestamp() - prepared)))::bigint::text"
      " FROM pg_prepared_xacts"
      " WHERE database = current_database() AND (starts_with(gid, 'assent:" +
      cluster_ + ".') OR starts_with(gid, '" + std::string(kTrialPrefix) +
      "') OR starts_with(gid, '" + std::string(kGuardPrefix) + "'))");
  if (auto* failure = std::get_if<Failure>(&answer)) return ToStatus(what, *failure);
  std::vector<std::string> trials;
  std::vector<PreparedBranch> branches;
  const PgResult& listed = std::get<PgResult>(answer);
  for (int row = 0; row < listed.rows(); ++row) {
    if (listed.Text(row, 0).starts_with(kGuardPrefix)) {
      DropGuardIfUnused(*connection_, std::string(listed.Text(row, 0)));
      continue;
    }
    if (IsTrialOf(listed.Text(row, 0), cluster_, resource_)) {
      trials.emplace_back(listed.Text(row, 0));
      continue;
    }
    auto gid = ParseGid(listed.Text(row, 0));
    if (!gid.ok() || !IsOurs(*gid, cluster_, resource_)) continue;
    positions_->Listed(*gid, server_.timeline);
    const auto xid = static_cast<uint32_t>(listed.Number(row, 1));
    branches.push_back(
        {.gid = *gid,
         .evidence = ToString(XidEvidence{.xid = WidenXid(xid, listed.Number(row, 2)),
                                          .identity = server_.identity,
                                          .timeline = server_.timeline}),
         .age = std::chrono::seconds(listed.Number(row, 3))});
  }
  // A listing may stand in for the vote of a parallel commit.
  if (std::ranges::any_of(branches, [](const PreparedBranch& branch) {
        return branch.gid.bqual.mode == assent::Mode::kParallel;
      })) {
    if (Status confirmed = ConfirmReplicated(); !confirmed.ok()) return confirmed;
  }
  EndTrials(trials);
  SortForEnding(&branches);
  return branches;
}

void PostgresFinishSession::EndTrials(const std::vector<std::string>& listed) {
  for (const std::string& trial : abandoned_trials_.Due(listed, std::chrono::steady_clock::now())) {
    // After a failure it stays listed, and is retried.
    const std::string literal = PostgresTrialLiteral(trial);
    const auto missing = BecomeOwner(literal);
    if (const auto* grant = std::get_if<std::string>(&missing);
        grant != nullptr && grant->empty()) {
      (void)connection_->Run("ROLLBACK PREPARED " + literal);
    }
  }
}

Result<std::vector<PrepareAnswer>> PostgresFinishSession::LookUp(
    const std::vector<AppHeldBranch>& branches) {
  const std::string what = "looking up prepared branches on " + resource_ + ": ";
  if (connection_->lost()) return Unavailable(what + "the session is lost; open a new one");
  if (auto failure = BecomeSelf()) return ToStatus(what, *failure);
  if (!look_up_prepared_) {
    const auto facts = connection_->Facts();
    if (const auto* failure = std::get_if<Failure>(&facts)) return ToStatus(what, *failure);
    auto prepared = connection_->Run(PrepareLookUp(connection_->reads_wal()));
    if (auto* failure = std::get_if<Failure>(&prepared)) return ToStatus(what, *failure);
    look_up_prepared_ = true;
  }
  auto answer = connection_->Run(RunLookUp(branches));
  if (auto* failure = std::get_if<Failure>(&answer)) {
    // A new session finds out whether it may still call the WAL functions.
    if (IsFunctionRefused(failure->code)) connection_->Drop();
    return ToStatus(what, *failure);
  }
  LookupListing look = ReadLookupListing(std::get<PgResult>(answer));
  server_ = look.server;
  positions_->NotePromotion(server_);
  if (std::string why = WhyStandby(); !why.empty()) {
    connection_->Drop();  // Its address may now lead to the new primary.
    return Unavailable(what + why);
  }
  if (Status confirmed = ConfirmReplicated(); !confirmed.ok()) return confirmed;
  // If synchronous replication was turned off meanwhile, the wait ended without a warning.
  if (look.server.synchronous) look.server.synchronous = connection_->IsSynchronous();
  std::vector<PrepareAnswer> votes;
  for (const AppHeldBranch& branch : branches) {
    votes.push_back(VoteOf(branch, look, cluster_, resource_));
    if (const auto vote = ParseEvidence(votes.back().evidence)) {
      positions_->Note(*vote, {.to = look.server.written_to});
      votes.back().stamp = StampAt(*connection_, server_, look.server.written_to);
    }
  }
  return votes;
}

// A branch is listed before its PREPARE has waited for the standby. It stays listed if that wait is
// interrupted, which its application sees only as a warning. So we write a later WAL record and
// wait for that. (An empty transaction would not wait.)
Status PostgresFinishSession::ConfirmReplicated() {
  if (!server_.synchronous) return Ok();
  const std::string what = "waiting for the synchronous standby of " + resource_ + ": ";
  connection_->ForgetReports();
  auto answer = connection_->Run("SELECT pg_logical_emit_message(true, 'assent', '')");
  if (auto* failure = std::get_if<Failure>(&answer)) return ToStatus(what, *failure);
  if (!connection_->reports().unreplicated) return Ok();
  connection_->Drop();
  return Unavailable(what + "interrupted; a failover may lose the prepared branches");
}

Evidence PostgresFinishSession::SessionEvidence(const AppHeldBranch&) {
  return {};  // A prepared branch is detached from its session.
}

Status PostgresFinishSession::CheckRole(const std::string& role) {
  const std::string what = "role \"" + role + "\" on " + resource_ + ": ";
  if (role.empty()) return Ok();
  if (connection_->lost()) return Unavailable(what + "the session is lost; open a new one");
  if (auto failure = BecomeSelf()) return ToStatus(what, *failure);
  Status found = InvalidArgument(what + "does not exist");
  auto answer = connection_->RunOne(
      "SELECT " + MayBecome("rolname") + ", " + GrantNeeded("rolname") +
          " FROM pg_roles WHERE rolname = $1",
      Parameters({role}), [&](const PgResult& row) {
        found = row.IsTrue(0, 0)
                    ? Ok()
                    : InvalidArgument(what + "only its members can finish its branches: " +
                                      std::string(row.Text(0, 1)));
        return true;
      });
  if (auto* failure = std::get_if<Failure>(&answer)) return ToStatus(what, *failure);
  return found;
}

Result<std::vector<branch::LockWait>> PostgresFinishSession::LockWaits() {
  return ReadLockWaits(*connection_);
}

Result<history::Report> PostgresFinishSession::CheckHistory(const history::Query& query) {
  const std::string what = "checking the history of " + resource_ + ": ";
  if (connection_->lost()) return Unavailable(what + "the session is lost; open a new one");
  const auto why = WhyNotPrimary();
  if (const auto* failure = std::get_if<Failure>(&why)) return ToStatus(what, *failure);
  if (server_.in_recovery) return Unavailable(what + std::get<std::string>(why));
  auto report = HistoryCheck(*connection_, *positions_, resource_).Run(query, server_);
  if (report.ok() && !query.run.empty() && current_server_ != nullptr) {
    current_server_->set_takes_rows(report->proof == history::Proof::kRow);
    current_server_->set_accepted(report->now.run == query.run && report->identity == query.identity
                                      ? ToString(server_.identity)
                                      : "");
  }
  return report;
}

Result<std::vector<branch::OpenSession>> PostgresFinishSession::OpenSessions(
    const std::vector<AppHeldBranch>& /*suspects*/) {
  return ReadOpenSessions(*connection_);
}

Result<bool> PostgresFinishSession::EndSession(const branch::OpenSession& session) {
  return EndOpenSession(*connection_, session);
}

Status PostgresFinishSession::EndWait(const branch::LockWait& wait) {
  return EndLockWait(*connection_, wait);
}

}  // namespace assent::adapters::postgres
