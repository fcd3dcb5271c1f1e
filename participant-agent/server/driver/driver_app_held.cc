// The driver's half that faces applications which hold their branches themselves
// (docs/internals/protocols.md 5).
#include <utility>

#include "adapters/common/kinds.h"
#include "base/log/log.h"
#include "participant-agent/server/driver/driver.h"
#include "participant-agent/server/state/convert.h"
#include "participant-agent/server/state/refusals.h"

namespace assent::agent {
namespace {

// Roles are few; more than this and they are asked about anew.
constexpr size_t kRolesMax = 1'000;

}  // namespace

void Driver::On(EnlistAsked& event) {
  auto refuse = [&](const CallError& error) { event.reply(error); };
  const std::string key = ToString(event.gtrid) + '/' + event.open_id;
  if (auto it = openings_.find(key); it != openings_.end()) {
    std::optional<Opening::Enlisting>& known = it->second.enlisting;
    if (!known.has_value()) return refuse(KeyIsTaken("an Open"));
    if (known->answer.has_value()) return event.reply(*known->answer);
    known->waiting.push_back(std::move(event.reply));
    return;
  }
  if (auto error = WhyNotServed(event.resource)) return refuse(*error);
  Resource& resource = resources_.at(event.resource);
  if (LeaderOf(event.gtrid) == nullptr) return refuse(NoLeader());
  if (auto error = WhyNotBegun(event.gtrid)) return refuse(*error);
  if (auto error = WhyNotJournaled()) return refuse(*error);
  if (event.app_held.connection_id.empty() && TiesPrepared(resource)) {
    return refuse({.code = Code::kInvalidArgument,
                   .reason = Reason::kNone,
                   .message = "app_held.connection_id is empty, and the database of resource " +
                              event.resource + " ties a prepared branch to its session: " +
                              std::string(KindOf(resource).session_id_sql) + " names it"});
  }
  if (auto error = WhyNoRoom(event.resource, resource)) return refuse(*error);
  ++resource.open;
  Opening& opening = openings_[key];
  opening.gtrid = event.gtrid;
  opening.key = key;
  opening.resource = &resource;
  Opening::Enlisting enlisting{.app_held = std::move(event.app_held),
                               .again = std::move(event.again),
                               .role = std::move(event.role)};
  // To finish a branch that is tied to a session, the agent's own role must close that session.
  const bool closes_session = TiesPrepared(resource) && !SessionOf(enlisting.app_held).finishes &&
                              resource.database->EnforcesPrivileges();
  if (closes_session) enlisting.role.clear();
  enlisting.role_unchecked =
      (closes_session || !enlisting.role.empty()) && !resource.roles.contains(enlisting.role);
  enlisting.waiting.push_back(std::move(event.reply));
  if (enlisting.role_unchecked) resource.database->CheckRole(enlisting.role);
  opening.enlisting = std::move(enlisting);
  Register(opening);
}

void Driver::On(RoleChecked& event) {
  Resource& resource = resources_.at(event.resource);
  if (event.status.ok()) {
    if (resource.roles.size() >= kRolesMax) resource.roles.clear();
    resource.roles.insert(event.role);
  }
  std::vector<std::string> refused;
  for (auto& [key, opening] : openings_) {
    if (!opening.enlisting.has_value() || !opening.enlisting->role_unchecked ||
        opening.resource != &resource || opening.enlisting->role != event.role) {
      continue;
    }
    if (event.status.ok()) {
      opening.enlisting->role_unchecked = false;
      SendRegister(opening);
    } else {
      refused.push_back(key);
    }
  }
  const bool away = event.status.code() == Code::kUnavailable;
  const bool own_role = event.role.empty();
  const std::string subject =
      own_role ? "the agent of resource " + event.resource + " could not finish this branch: "
               : "role: ";
  for (const std::string& key : refused) {
    // Clients take PERMISSION_DENIED for a refusal of their own credentials.
    RefuseOpening(key, {.code = own_role && !away ? Code::kInvalidArgument : event.status.code(),
                        .reason = away ? Reason::kDatabase : Reason::kNone,
                        .message = subject + event.status.message(),
                        .retry_delay_ms = away ? kRetryLaterMs : 0});
  }
}

void Driver::Enlisted(const Gid& gid, Opening& opening, Duration remaining) {
  Live& live = Track(gid, opening, remaining);
  Opening::Enlisting& enlisting = *opening.enlisting;
  live.app = SessionOf(enlisting.app_held);
  journal_.Enlisted(gid);
  if (live.app->finishes) journal_.AppFinishes(gid.bqual.resource);
  live.core = Branch::HeldBy({.finishes = live.app->finishes});
  const adapters::Kind& kind = KindOf(*opening.resource);
  enlisting.answer = EnlistAnswer{.gid = gid,
                                  .remaining = remaining,
                                  .kind = std::string(kind.name),
                                  .statements = kind.statements(gid)};
  const Resource& resource = *opening.resource;
  if (kind.require_finishable != nullptr && resource.report.has_value()) {
    kind.require_finishable(resource.options.user, resource.report->identity,
                            &enlisting.answer->statements);
  }
  for (const auto& reply : std::exchange(enlisting.waiting, {})) reply(*enlisting.answer);
}

Driver::AppSession Driver::SessionOf(const AppHeldNews& app_held) const {
  return {.connection_id = app_held.connection_id,
          .finishes = app_held.finisher == link::Finisher::kApp,
          .named = clock_.Now() - app_held.age};
}

adapters::AppHeldBranch Driver::AppHeldOf(const Gid& gid, const AppSession& app) const {
  return {.gid = gid,
          .connection_id = app.connection_id,
          .finished_by_app = app.finishes,
          .age = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - app.named)};
}

Driver::Live& Driver::AdoptAppHeld(const Gid& gid, Resource& resource, const AppSession& app) {
  Live& live = live_[gid];
  live.resource = &resource;
  live.app = app;
  if (app.finishes) journal_.AppFinishes(gid.bqual.resource);
  live.core = Branch::HeldBy({.finishes = app.finishes}, journal_.WordOn(gid));
  live.since = clock_.Now();
  ++resource.open;
  return live;
}

void Driver::NoteAppHeld(Live& live, const AppHeldNews& app_held) {
  const AppSession app = SessionOf(app_held);
  if (app.finishes) journal_.AppFinishes(live.resource->options.name);
  live.core.Hold({.finishes = app.finishes});
  if (!live.core.app_held()) return;
  if (!live.app.has_value() || live.app->connection_id.empty()) live.app = app;
}

void Driver::On(VoteCalled& event) {
  const Gid& gid = event.gid;
  Live* live = Find(gid);
  if (live != nullptr && !live->core.app_held()) {
    return event.reply(CallError{.code = Code::kInvalidArgument,
                                 .reason = Reason::kNone,
                                 .message =
                                     "the branch is not app-held: it is prepared by Commit, or by "
                                     "`prepare` of Open and Execute"});
  }
  if (live == nullptr) {
    const std::string& name = gid.bqual.resource;
    if (auto error = WhyNotServed(name)) return event.reply(*error);
    Resource& resource = resources_.at(name);
    if (gid.gtrid.cluster != journal_.pin()->cluster) {
      return event.reply(CallError{.code = Code::kFailedPrecondition,
                                   .reason = Reason::kForeignGtrid,
                                   .message = "gid is of cluster " + gid.gtrid.cluster +
                                              "; this agent belongs to " +
                                              journal_.pin()->cluster});
    }
    if (!event.app_held.has_value() &&
        (TiesPrepared(resource) || !KindOf(resource).remembers_ended)) {
      return event.reply(Verdict(
          Refusal{.cause = Cause::kUnknownBranch,
                  .code = "",
                  .message = "agent " + options_.agent_id +
                             " does not know which session holds the branch: say app_held in Vote, "
                             "as it was registered, or Enlist again"}));
    }
    if (auto error = WhyTooBusy(name, resource)) return event.reply(*error);
    live = &AdoptAppHeld(gid, resource, SessionOf(event.app_held.value_or(AppHeldNews{})));
  } else if (event.app_held.has_value()) {
    NoteAppHeld(*live, *event.app_held);
  }
  live->votes.push_back(std::move(event.reply));
  Deliver(gid, *live, VoteAsked{});
}

void Driver::AnswerVotes(Live& live, const CallError& error) {
  for (const auto& reply : std::exchange(live.votes, {})) reply(error);
}

void Driver::Perform(const Gid& gid, Live& live, const AnswerVote& action) {
  Verdict verdict = action.refusal;
  if (action.vote != Vote::kNo) {
    verdict = Ticket{.gid = gid,
                     .agent_incarnation = journal_.agent_incarnation(),
                     .evidence = action.evidence,
                     .read_only = action.vote == Vote::kReadOnly};
  }
  for (const auto& reply : std::exchange(live.votes, {})) reply(verdict);
  if (!live.core.app_held()) live.verdict = std::move(verdict);  // Goes with the work's answer.
}

void Driver::Perform(const Gid& gid, Live& live, const LookUp& action) {
  live.resource->looks.push_back({.branch = AppHeldOf(gid, *live.app), .attempt = action.attempt});
}

void Driver::Perform(const Gid& gid, Live&, const AwaitApplication&) {
  timers_.insert(
      {.at = clock_.Now() + options_.finish_grace, .kind = TimerKind::kGrace, .gid = gid});
}

void Driver::On(LooksDone& event) {
  if (!event.answers.ok()) {
    const Status& status = event.answers.status();
    const bool away = status.code() == Code::kUnavailable;
    LogNews(away ? LogLevel::kDebug : LogLevel::kError, "look_failed", event.resource + "/look",
            {{"resource", event.resource}, {"error", status.message()}});
    LookFailed failed;
    if (!away) {
      failed.refusal = {.cause = status.code() == Code::kPermissionDenied ? Cause::kPermission
                                                                          : Cause::kConfiguration,
                        .code = "",
                        .message = status.message()};
    }
    for (const Look& look : event.looks) {
      const Gid& gid = look.branch.gid;
      Live* live = Find(gid);
      if (live == nullptr) continue;
      if (away) {
        AnswerVotes(*live, {.code = Code::kUnavailable,
                            .reason = Reason::kDatabase,
                            .message = "the database of resource " + event.resource +
                                       " can't be asked: " + status.message(),
                            .retry_delay_ms = kRetryLaterMs});
      }
      Deliver(gid, *live, failed);
    }
    return;
  }
  for (size_t i = 0; i < event.looks.size(); ++i) {
    const Gid& gid = event.looks[i].branch.gid;
    Live* live = Find(gid);
    if (live == nullptr) continue;
    adapters::PrepareAnswer& answer = (*event.answers)[i];
    if (answer.error.cause == Cause::kPermission) live->resource->roles.clear();  // After a REVOKE.
    Deliver(gid, *live,
            LookedUp{.prepared = answer.vote == adapters::Vote::kYes,
                     .evidence = std::move(answer.evidence),
                     .refusal = FromAdapter(answer.error)});
  }
}

}  // namespace assent::agent
