#include "adapters/mysql/finish/finish.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/common/promoted_names.h"
#include "adapters/common/promotion.h"
#include "adapters/common/trial.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/finish/app_session.h"
#include "adapters/mysql/finish/detached.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/local_names.h"
#include "adapters/mysql/finish/origin.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/replication/gtid.h"

namespace assent::adapters::mysql {
namespace {

using Rows = std::variant<std::vector<Row>, SqlError>;
using std::chrono::steady_clock;

constexpr char kNotSent[] = "not sent: ";
// How long an agent's session may hold a prepared branch before it is killed: that agent's host may
// have vanished, and the server would wait for hours.
constexpr std::chrono::seconds kHeldMax{10};

FinishAnswer QueryFailure(const SqlError& error, const std::string& what) {
  FinishAnswer answer{.finish = Finish::kTransient,
                      .code = CodeOf(error),
                      .detail = what + ": " + error.message,
                      .session_lost = MeansConnectionLost(error) || error.number == 0};
  if (error.number == kErXaRecoverPrivilege) {
    answer.finish = Finish::kRefused;
    answer.detail = what + ": XA RECOVER is denied: grant XA_RECOVER_ADMIN to the agent's user";
  }
  return answer;
}

FinishAnswer PropagateSessionLoss(Connection& connection, FinishAnswer answer) {
  if (answer.session_lost) connection.MarkLost();
  return answer;
}

// Returns nullopt if this is the primary.
std::optional<FinishAnswer> UnlessPrimary(const Why& why, const std::string& consequence) {
  if (IsPrimary(why)) return std::nullopt;
  if (const auto* error = std::get_if<SqlError>(&why)) {
    return QueryFailure(*error, "checking whether this is the primary");
  }
  // After a switchover, the next connection may reach the new primary.
  return FinishAnswer{.finish = Finish::kTransient,
                      .detail = consequence + *std::get<std::optional<std::string>>(why),
                      .session_lost = true};
}

constexpr char kProvesNothing[] = "not listed here, but that proves nothing: ";

// Returns nullopt if an absence on this server is evidence, because the server prepared the branch
// or has taken over with it.
std::optional<FinishAnswer> UnlessRightServer(const FinishTools& tools, const Gid& gid,
                                              Decision decision, const VoteEvidence& evidence) {
  if (evidence.server.empty()) return std::nullopt;
  FinishAnswer answer{.finish = Finish::kTransient};
  std::optional<ServerLog> log;
  const auto where = FindOrigin(tools.connection, tools.identity, gid, evidence, log);
  if (const auto* error = std::get_if<SqlError>(&where)) {
    return QueryFailure(*error, "not listed any more, and identifying the server failed");
  }
  const auto& origin = std::get<Origin>(where);
  switch (origin.kind) {
    case Origin::Kind::kCommitted:
      answer.finish = decision == Decision::kCommit ? Finish::kDone : Finish::kHeuristicCommit;
      answer.detail = "not listed any more; " + origin.detail;
      break;
    case Origin::Kind::kHere:
      return std::nullopt;
    case Origin::Kind::kElsewhere:
      answer.detail = kProvesNothing + origin.detail;
      break;
    case Origin::Kind::kLost:
      answer.finish = decision == Decision::kCommit ? Finish::kHeuristicRollback : Finish::kDone;
      answer.detail = "lost: " + origin.detail;
      break;
    case Origin::Kind::kUnsure:
      answer.finish = decision == Decision::kCommit ? Finish::kHazard : Finish::kDone;
      answer.detail = "not listed: " + origin.detail;
      break;
  }
  return answer;
}

// Returns nullopt if the witness row is inconclusive.
std::optional<FinishAnswer> JudgeByWitness(const std::variant<Ending, SqlError>& asked,
                                           Decision decision) {
  if (const auto* error = std::get_if<SqlError>(&asked)) {
    return QueryFailure(*error, "not listed any more, and its witness row can't be read");
  }
  const bool commit = decision == Decision::kCommit;
  const std::string row = "not listed any more; its row in " + std::string(kWitnessTable);
  switch (std::get<Ending>(asked)) {
    case Ending::kUnknown:
      break;
    case Ending::kCommitted:
      return FinishAnswer{.finish = commit ? Finish::kDone : Finish::kHeuristicCommit,
                          .detail = row + " shows that it was committed"};
    case Ending::kRolledBack:
      return FinishAnswer{.finish = commit ? Finish::kHeuristicRollback : Finish::kDone,
                          .detail = row + " is gone, so it was rolled back"};
    case Ending::kNotYet:
      return FinishAnswer{.finish = Finish::kTransient,
                          .detail = row +
                                    " is locked, so the branch still exists; the server may list "
                                    "it again after a restart"};
  }
  return std::nullopt;
}

// Derives the outcome from queries to the server. Returns nullopt if they are inconclusive.
std::optional<FinishAnswer> JudgeByServer(const FinishTools& tools, const FinishRequest& request,
                                          const VoteEvidence& evidence) {
  if (auto answer = UnlessPrimary(WhyNotPrimary(tools.connection), kProvesNothing)) return answer;
  const auto asked = AskWitness(tools.connection, tools.options, request.gid, evidence.witness);
  if (!ShowsCommit(asked)) {
    if (auto judged = UnlessRightServer(tools, request.gid, request.decision, evidence))
      return judged;
  }
  return JudgeByWitness(asked, request.decision);
}

// Determines the outcome of an unlisted branch from the server, and then from the evidence. If both
// are inconclusive, the branch is a hazard. `unidentified` is that of the listing.
FinishAnswer JudgeAbsence(const FinishTools& tools, const FinishRequest& request,
                          Unidentified unidentified, FinishAnswer answer) {
  if (request.decision == Decision::kCommit) {
    if (!tools.memory.local_recovery.IsAnyLasting(unidentified)) {
      DropShortLived(tools.connection, &unidentified);
    }
    if (!unidentified.empty()) {
      answer.detail = kProvesNothing + unidentified.Text(tools.options.resource);
      return answer;
    }
  }
  const VoteEvidence evidence = ParseEvidence(request.evidence);
  if (auto judged = JudgeByServer(tools, request, evidence)) {
    if (judged->code.empty()) judged->code = answer.code;
    return *std::move(judged);
  }
  answer.finish = Finish::kDone;
  const FinishRecord remembered = tools.memory.Of(request.gid);
  if (request.decision == Decision::kAbort && remembered.commit_reply_lost) {
    answer.finish = Finish::kHazard;
    answer.detail =
        "not listed any more; the agent sent its commit but received no reply: check the data";
    return answer;
  }
  if (request.decision == Decision::kCommit && remembered.commit_failed) {
    answer.finish = Finish::kHazard;
    answer.detail =
        "not listed any more; the server failed to commit it (XAER_RMERR) and may have rolled it "
        "back: check the data";
    return answer;
  }
  if (request.decision == Decision::kCommit) {
    if (request.journal != JournalState::kNothing) {
      answer.detail = branch::kCommittedByJournal;
      return answer;
    }
    if (evidence.holder == Holder::kAppFinishes) {
      answer.detail = "not listed any more; the application was responsible for its commit";
      return answer;
    }
  } else {
    if (evidence.server.empty()) {
      // It was never seen prepared, so its absence is expected.
      answer.detail = "not listed, and no vote shows that it was ever prepared";
      return answer;
    }
    if (remembered.rollback_sent) {
      answer.detail = "not listed any more; this agent sent its rollback";
      return answer;
    }
    if (evidence.holder != Holder::kAgent) {
      answer.detail = "not listed any more; the application is allowed to roll it back";
      return answer;
    }
  }
  answer.finish = Finish::kHazard;
  answer.detail = branch::kUnexplainedAbsence;
  return answer;
}

// Adds the local name of a promoted branch, and the session that its anchor has named.
void Complete(const FinishTools& tools, FinishRequest& request) {
  Evidence evidence = request.evidence;
  const std::string name = TakeLocalName(&evidence);
  if (!name.empty()) tools.options.promoted_names->Add(name, request.gid);
  request.local_name = tools.options.promoted_names->NameOf(request.gid);
  const std::optional<Preparer> session = tools.memory.Of(request.gid).anchored_to;
  if (!session || ParseEvidence(request.evidence).preparer) return;
  TakeHolder(&request.evidence);
  request.evidence = WithHolder(WithPreparer(request.evidence, *session), Holder::kApp);
}

bool IsHeldForLong(FinishMemory& memory, const Gid& gid) {
  const steady_clock::time_point now = steady_clock::now();
  memory.Change(gid, [now](FinishRecord& branch) {
    if (!branch.held_since) branch.held_since = now;
  });
  return now - memory.Of(gid).held_since.value_or(now) >= kHeldMax;
}

// For an aborted branch whose session no leader has named. Its application first has time to roll
// it back.
void FindSessionByAnchor(const FinishTools& tools, const FinishRequest& request) {
  if (request.decision != Decision::kAbort || ParseEvidence(request.evidence).preparer ||
      !IsHeldForLong(tools.memory, request.gid)) {
    return;
  }
  const auto read =
      ReadUncommittedAnchors(tools.connection, AnchorField::kGid, {ToString(request.gid)});
  const auto* anchors = std::get_if<std::vector<SessionAnchor>>(&read);
  if (anchors == nullptr || anchors->empty()) return;
  tools.memory.Change(request.gid, [&](FinishRecord& branch) {
    branch.anchored_to = {anchors->front().session, tools.connection.facts().server_started};
  });
}

// XAER_NOTA and XAER_RMERR are inconclusive: the branch may still be listed.
FinishAnswer JudgeByListing(const FinishTools& tools, const FinishRequest& request,
                            const SqlError& error, const Listing& listing) {
  const bool failed = error.number == kErXaRmerr;
  FinishAnswer answer{.finish = Finish::kTransient, .code = CodeOf(error)};
  if (std::ranges::count(listing.gids, request.gid) == 0) {
    return JudgeAbsence(tools, request, listing.unidentified, std::move(answer));
  }
  answer.no_effect = true;
  tools.memory.Change(request.gid, [](FinishRecord& branch) {
    branch.commit_failed = false;
    branch.gone_since.reset();
  });
  if (failed) {
    answer.detail = error.message + "; the branch is still prepared";
    return answer;
  }
  // MariaDB, and MySQL with detach off: it is attached to a session that is still open, or that
  // closed some milliseconds ago and is not yet fully released.
  FindSessionByAnchor(tools, request);
  answer.detail =
      "listed as prepared but attached to another session; it can be finished there, or as soon as "
      "that session is closed (find it in information_schema.innodb_trx, and use KILL CONNECTION)";
  return answer;
}

// Returns nullopt once the grace period since the session's end has passed.
std::optional<FinishAnswer> UnlessSettled(steady_clock::time_point gone_since) {
  if (steady_clock::now() >= gone_since + kGrace) return std::nullopt;
  return FinishAnswer{.finish = Finish::kTransient, .detail = kSettling};
}

// For servers that keep branches attached to sessions. Returns nullopt if the preparing session has
// ended and its grace period has passed, so that a statement from this session takes effect.
std::optional<FinishAnswer> UnlessDetached(const FinishTools& tools, const FinishRequest& request) {
  const VoteEvidence evidence = ParseEvidence(request.evidence);
  const ServerFacts& facts = tools.connection.facts();
  if (evidence.preparer && IsOfEarlierStart(facts, *evidence.preparer)) return std::nullopt;
  if (tools.memory.Of(request.gid).gone_since) return std::nullopt;
  FinishAnswer answer{.finish = Finish::kTransient};
  steady_clock::time_point gone_since = steady_clock::now();
  if (evidence.holder != Holder::kAgent || evidence.preparer) {
    // If the session is unknown, use 0, which no connection has.
    const uint64_t preparer = evidence.preparer ? evidence.preparer->connection_id : 0;
    const bool must_list = evidence.holder != Holder::kAgent;
    auto looked = tools.watch.Look(tools.connection, request.gid, preparer, must_list);
    if (auto* error = std::get_if<SqlError>(&looked)) {
      return QueryFailure(*error, "checking the server before sending");
    }
    const auto& seen = std::get<ServerWatch::Seen>(looked);
    if (evidence.holder != Holder::kAgent) {
      // Never kill a session for a branch that is not listed.
      if (!seen.listed) return JudgeAbsence(tools, request, seen.unidentified, std::move(answer));
      if (auto closing = CloseAppSession(tools, request.gid, evidence, !seen.gone_since))
        return closing;
    } else if (!seen.gone_since) {
      if (seen.listed && IsHeldForLong(tools.memory, request.gid)) {
        return CloseAgentSession(tools, evidence);
      }
      answer.detail =
          "not sent yet: the branch is still attached to the session that prepared it; it can be "
          "finished there, or after that session has closed";
      return answer;
    }
    gone_since = seen.gone_since.value_or(gone_since);
  }
  tools.memory.Change(request.gid, [&](FinishRecord& branch) { branch.gone_since = gone_since; });
  return UnlessSettled(gone_since);
}

// Sets `logged`. Returns a result if that is not known yet.
std::optional<FinishAnswer> UnlessLogChecked(const FinishTools& tools, FinishRequest& request) {
  const auto preparer = ParseEvidence(request.evidence).preparer;
  if (preparer && !IsOfEarlierStart(tools.connection.facts(), *preparer)) return std::nullopt;
  const Gid& gid = request.gid;
  LoggedEndings& log = tools.memory.logged_endings;
  const auto ending = request.local_name.empty()
                          ? log.Of(tools.connection, ToString(gid.gtrid), ToString(gid.bqual))
                          : log.Of(tools.connection, request.local_name, gid.bqual.resource);
  if (!ending.ok()) {
    return FinishAnswer{.finish = Finish::kTransient,
                        .detail = kNotSent + ending.status().message(),
                        .session_lost = tools.connection.lost(),
                        .no_effect = true};
  }
  request.logged =
      *ending == (request.decision == Decision::kCommit ? Logged::kCommit : Logged::kRollback);
  return std::nullopt;
}

// For a session that did not prepare the branch: the result to return instead of sending the
// statement, if it must not be sent yet.
std::optional<FinishAnswer> WhyNotYet(const FinishTools& tools, FinishRequest& request) {
  const auto gone_since = tools.memory.Of(request.gid).gone_since;
  if (gone_since) {
    if (auto settling = UnlessSettled(*gone_since)) return settling;
  }
  const Why why = tools.watch.WhyNotPrimaryNow(tools.connection);
  if (auto answer = UnlessPrimary(why, kNotSent)) return answer;
  // Even with detach on, the branch may have been prepared before that was set, or by a session
  // that had it off.
  const bool tied = ParseEvidence(request.evidence).preparer.has_value();
  if (tools.connection.facts().detaches_on_prepare && !tied) return std::nullopt;
  if (auto attached = UnlessDetached(tools, request)) return attached;
  return UnlessLogChecked(tools, request);
}

// Rule: never XA COMMIT ... ONE PHASE. MySQL accepts it for a prepared branch, and may then refuse
// to start after a crash.
std::string FinishSqlOf(const FinishRequest& request) {
  return (request.decision == Decision::kCommit ? "XA COMMIT " : "XA ROLLBACK ") +
         (request.local_name.empty()
              ? XaLiteral(request.gid)
              : LocalXaLiteral(request.local_name, request.gid.bqual.resource));
}

// Records a sent statement for judging a later absence. `lost`: the connection was lost, possibly
// before the statement ran.
void NoteSent(FinishMemory& memory, const FinishRequest& request, const SqlError* error,
              bool lost) {
  const bool failed = error != nullptr && error->number == kErXaRmerr;
  if (request.decision == Decision::kAbort) {
    // Even if it failed, the only possible effect is a rollback.
    if (error == nullptr || lost || failed) {
      memory.Change(request.gid, [](FinishRecord& branch) { branch.rollback_sent = true; });
    }
  } else if (failed) {
    memory.Change(request.gid, [](FinishRecord& branch) { branch.commit_failed = true; });
  } else if (lost) {
    memory.Change(request.gid, [](FinishRecord& branch) { branch.commit_reply_lost = true; });
  }
}

std::optional<SqlError> Send(Connection& connection, FinishMemory& memory,
                             const FinishRequest& request) {
  const bool sent = connection.Idle() != nullptr;
  const std::string sql = OnlyWhereWritable(connection.facts(), FinishSqlOf(request));
  auto error = request.logged ? RunUnlogged(connection, sql) : connection.Run(sql);
  if (sent) NoteSent(memory, request, error ? &*error : nullptr, connection.lost());
  return error;
}

// A vote that was recalled from a listing names no session. If that session is just closing,
// XA COMMIT reports success and commits nothing.
FinishAnswer ConfirmDone(const FinishTools& tools, const FinishRequest& request) {
  const FinishAnswer done{.finish = Finish::kDone};
  if (request.gid.bqual.mode != Mode::kParallel || request.decision != Decision::kCommit ||
      tools.connection.facts().detaches_on_prepare || ParseEvidence(request.evidence).preparer) {
    return {.finish = Finish::kDone};
  }
  const auto row = AskWitness(tools.connection, tools.options, request.gid, true);
  return JudgeByWitness(row, request.decision).value_or(done);
}

// `error` is the server's reply to the statement; nullopt means success. If the branch turns out to
// be promoted, the statement is sent again with its local name.
FinishAnswer AnswerTo(const FinishTools& tools, FinishRequest& request,
                      const std::optional<SqlError>& error) {
  if (!error) return ConfirmDone(tools, request);
  auto classified = ClassifyFinish(tools.connection.facts().flavour, request.decision, *error);
  if (classified) return *std::move(classified);
  const auto listed = ListPrepared(tools.connection);
  const auto* listing = std::get_if<Listing>(&listed);
  if (listing != nullptr && request.local_name.empty() &&
      listing->local_names.contains(request.gid)) {
    request.local_name = listing->local_names.at(request.gid);
    if (auto unchecked = UnlessLogChecked(tools, request)) return *std::move(unchecked);
    return AnswerTo(tools, request, Send(tools.connection, tools.memory, request));
  }
  FinishAnswer answer =
      listing != nullptr
          ? JudgeByListing(tools, request, *error, *listing)
          : QueryFailure(std::get<SqlError>(listed),
                         error->message + ", and listing the prepared branches failed");
  answer.no_effect = answer.no_effect || error->number == kErXaNota;
  return answer;
}

FinishAnswer WithStatement(Connection& connection, const FinishRequest& request,
                           FinishAnswer answer) {
  answer.detail = FinishSqlOf(request) + ": " + answer.detail;
  return PropagateSessionLoss(connection, std::move(answer));
}

}  // namespace

FinishAnswer FinishBranch(const FinishTools& tools, FinishRequest request) {
  Connection& connection = tools.connection;
  Complete(tools, request);
  if (connection.Idle() == nullptr) {
    return WithStatement(connection, request,
                         {.finish = Finish::kTransient,
                          .detail = std::string(kNotSent) + "the session is lost",
                          .session_lost = true,
                          .no_effect = true});
  }
  FinishAnswer answer{.finish = Finish::kDone};
  if (auto not_sent = WhyNotYet(tools, request)) {
    answer = *std::move(not_sent);
    answer.no_effect = true;
  } else {
    answer = AnswerTo(tools, request, Send(connection, tools.memory, request));
  }
  return WithStatement(connection, request, std::move(answer));
}

std::vector<FinishAnswer> FinishBranches(const FinishTools& tools,
                                         std::vector<FinishRequest> requests) {
  Connection& connection = tools.connection;
  std::vector<std::optional<FinishAnswer>> known(requests.size());
  std::vector<size_t> sent;
  std::vector<std::string> verbs;
  for (size_t i = 0; i < requests.size(); ++i) {
    Complete(tools, requests[i]);
    known[i] = WhyNotYet(tools, requests[i]);
    if (known[i]) {
      known[i]->no_effect = true;
      // The server is no longer the primary: send nothing, even if earlier checks passed.
      if (known[i]->session_lost) connection.MarkLost();
      continue;
    }
    if (requests[i].logged) continue;  // It is sent individually.
    sent.push_back(i);
    verbs.push_back(OnlyWhereWritable(connection.facts(), FinishSqlOf(requests[i])));
  }
  if (!verbs.empty() && connection.Idle() != nullptr) {
    // They run in order until one fails. The rest did not run, and are sent individually. If the
    // connection is lost, any of the replies may have been lost.
    std::vector<Rows> answers = connection.QueryEach(verbs);
    const auto* failed = std::get_if<SqlError>(&answers.back());
    const std::optional<SqlError> error = failed == nullptr ? std::nullopt : std::optional(*failed);
    const bool lost = connection.lost();
    const size_t told = std::min(lost ? sent.size() : answers.size(), sent.size());
    for (size_t k = 0; k < told; ++k) {
      const bool done = k < answers.size() && !std::holds_alternative<SqlError>(answers[k]);
      NoteSent(tools.memory, requests[sent[k]], done ? nullptr : &*error, lost);
      known[sent[k]] = AnswerTo(tools, requests[sent[k]], done ? std::nullopt : error);
    }
  }
  std::vector<FinishAnswer> all;
  for (size_t i = 0; i < requests.size(); ++i) {
    all.push_back(known[i] ? WithStatement(connection, requests[i], *std::move(known[i]))
                           : FinishBranch(tools, requests[i]));
  }
  return all;
}

FinishAnswer FinishOwn(Connection& connection, FinishMemory& memory, const FinishRequest& request) {
  FinishAnswer answer{.finish = Finish::kDone};
  std::optional<FinishAnswer> read_only;
  if (connection.facts().flavour == Flavour::kMysql) {  // MariaDB checks within the statement.
    read_only = UnlessPrimary(WhyReadOnly(connection), kNotSent);
  }
  if (read_only) {
    answer = *std::move(read_only);
    answer.no_effect = true;
  } else if (connection.HasEnded()) {
    // Another party may have ended both session and branch, so the intent to commit must not count
    // as evidence.
    answer = {.finish = Finish::kTransient,
              .detail = std::string(kNotSent) + "the session that prepared the branch has ended",
              .session_lost = true,
              .no_effect = true};
  } else if (auto error = Send(connection, memory, request)) {
    auto classified = ClassifyFinish(connection.facts().flavour, request.decision, *error);
    // After XAER_RMERR the server may have rolled it back.
    const bool no_effect = error->number == kErXaNota || error->number == kErXaRmerr;
    answer = classified ? *std::move(classified)
                        : FinishAnswer{.finish = Finish::kTransient,
                                       .code = CodeOf(*error),
                                       .detail = error->message,
                                       .session_lost = true,
                                       .no_effect = no_effect};
  }
  answer.detail = FinishSqlOf(request) + ": " + answer.detail;
  return PropagateSessionLoss(connection, std::move(answer));
}

std::optional<SqlError> EndTrial(Connection& connection, const std::string& trial) {
  auto error =
      connection.Run(OnlyWhereWritable(connection.facts(), "XA ROLLBACK " + XaTrialLiteral(trial)));
  // MariaDB returns this for a branch without any work once its session has ended.
  if (error && error->number == kErXaRbrollback) return std::nullopt;
  return error;
}

}  // namespace assent::adapters::mysql
