// The driver's half that faces services and their sessions.
#include <algorithm>
#include <utility>

#include "base/log/log.h"
#include "participant-agent/server/driver/driver.h"
#include "participant-agent/server/state/refusals.h"
#include "participant-agent/server/state/row_stream.h"

namespace assent::agent {
namespace {

// How long an Open waits for the coordinator to register its branch.
constexpr auto kRegisterPatience = std::chrono::seconds(5);

// An Open that Begin registered is known by its gid.
std::string KeyOf(const OpenAsked& asked) {
  return asked.gid.has_value() ? ToString(*asked.gid) : ToString(asked.gtrid) + '/' + asked.open_id;
}

}  // namespace

std::optional<CallError> Driver::WhyNotServed(const std::string& name) const {
  auto it = resources_.find(name);
  if (it == resources_.end()) {
    std::string known;
    for (const ResourceOptions& resource : options_.resources) {
      if (resource.name == name) {
        return CallError{.code = Code::kUnavailable,
                         .reason = Reason::kNotLeader,
                         .message =
                             "no coordinator has been reached yet since the agent's first "
                             "start: is assentd running, and `coordinators` right?",
                         .retry_delay_ms = kRetryLaterMs};
      }
      known += (known.empty() ? "" : ", ") + resource.name;
    }
    return CallError{
        .code = Code::kNotFound,
        .reason = Reason::kUnknownResource,
        .message = "this agent serves no resource \"" + name + "\"; it serves: " + known};
  }
  const Resource& resource = it->second;
  if (!resource.refusal.empty()) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kDatabase,
                     .message = "resource " + name + " is not served: " + resource.refusal};
  }
  if (!resource.unreachable.empty() && resource.refuses_us) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kDatabase,
                     .message = "resource " + name + " is not served, its database refuses agent " +
                                options_.agent_id + ": " + resource.unreachable};
  }
  if (!resource.report.has_value() || !resource.unreachable.empty()) {
    return CallError{
        .code = Code::kUnavailable,
        .reason = Reason::kDatabase,
        .message = "the database of resource " + name + " can't be reached: " +
                   (resource.unreachable.empty() ? "not probed yet" : resource.unreachable),
        .retry_delay_ms = resource.unreachable.empty() ? kRetrySoonMs : kRetryLaterMs};
  }
  return std::nullopt;
}

std::optional<CallError> Driver::WhyNotJournaled() const {
  if (journal_.Trouble().empty()) return std::nullopt;
  return CallError{.code = Code::kResourceExhausted,
                   .reason = Reason::kLimit,
                   .message = "agent " + options_.agent_id + " takes no new branches: it " +
                              journal_.Trouble() +
                              "; make room or mend the disk, and it goes on by itself",
                   .retry_delay_ms = kRetryLaterMs};
}

std::optional<CallError> Driver::WhyNotBegun(const Gtrid& gtrid) const {
  std::optional<uint64_t> group;
  if (journal_.pin().has_value()) group = journal_.pin()->group_incarnation;
  if (binding_.IsLed(gtrid, group)) return std::nullopt;
  return CallError{.code = Code::kFailedPrecondition,
                   .reason = Reason::kNotActive,
                   .message = "the coordinator that began " + ToString(gtrid) +
                              " has restarted or lost leadership since; begin anew"};
}

std::optional<CallError> Driver::WhyNoRoom(const std::string& name,
                                           const Resource& resource) const {
  const size_t limit = PreparedLimit(resource);
  if (resource.open + std::max(resource.prepared, resource.scan.left_count()) >= limit) {
    return CallError{.code = Code::kResourceExhausted,
                     .reason = Reason::kLimit,
                     .message = "resource " + name + " has " + std::to_string(limit) +
                                " branches that are prepared or may be, the most its database can "
                                "keep less a reserve; retry, or raise max_prepared_transactions",
                     .retry_delay_ms = kRetrySoonMs};
  }
  return WhyTooBusy(name, resource);
}

std::optional<CallError> Driver::WhyTooBusy(const std::string& name,
                                            const Resource& resource) const {
  if (resource.open < kAtWorkMax) return std::nullopt;
  return CallError{.code = Code::kResourceExhausted,
                   .reason = Reason::kLimit,
                   .message = "resource " + name + " has " + std::to_string(kAtWorkMax) +
                              " branches at work, its maximum; retry",
                   .retry_delay_ms = kRetrySoonMs};
}

std::optional<CallError> Driver::WhyNoSession(const std::string& name, const Gtrid& gtrid,
                                              const std::string& client) {
  const std::string all =
      std::to_string(options_.sessions_max) + " sessions (sessions_max) of resource " + name;
  switch (shares_.Ask(name, gtrid, client, clock_.Now())) {
    case SessionShares::Answer::kTake:
      break;
    case SessionShares::Answer::kBusy:
      return CallError{
          .code = Code::kResourceExhausted,
          .reason = Reason::kLimit,
          .message = "all " + all + " are in use, or kept for clients that have fewer; retry",
          .retry_delay_ms = kRetrySoonMs};
    case SessionShares::Answer::kTooMany:
      return CallError{.code = Code::kInvalidArgument,
                       .reason = Reason::kLimit,
                       .message = "the transaction has " + std::to_string(options_.sessions_max) +
                                  " branches at work on resource " + name +
                                  " and so holds all of its sessions: no more than sessions_max of "
                                  "the agent are possible; work in the branches that are open, or "
                                  "raise sessions_max"};
    case SessionShares::Answer::kInVain:
      return CallError{.code = Code::kAborted,
                       .reason = Reason::kLimit,
                       .message = "all " + all +
                                  " are held by transactions that wait for more of them, as this "
                                  "one does: roll back and begin anew; open fewer branches in a "
                                  "transaction, or raise sessions_max"};
  }
  return std::nullopt;
}

void Driver::GiveSession(Resource& resource, const Gtrid& gtrid, Session* session) {
  resource.database->Release(session);
  shares_.Give(resource.options.name, gtrid);
}

std::optional<CallError> Driver::WhyNotOpened(const Gid& gid, const Resource& resource) const {
  if (gid.gtrid.cluster != journal_.pin()->cluster) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kForeignGtrid,
                     .message = "gid is of cluster " + gid.gtrid.cluster +
                                "; this agent belongs to " + journal_.pin()->cluster};
  }
  auto known = live_.find(gid);
  if (known != live_.end()) {
    // Told that it is over before its Open came, or opened, and its answer is not kept any more.
    return WhyNoWork(known->second);
  }
  if (resource.scan.Lists(gid)) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kNotActive,
                     .message = "the database lists " + ToString(gid) +
                                " as prepared already: this is a repeat of an Open that this agent "
                                "does not remember; roll back and begin anew"};
  }
  return std::nullopt;
}

std::optional<CallError> Driver::WhyNotOnce(const Gid& gid, uint64_t holder) {
  std::string why;
  switch (binding_.Open(gid, holder)) {
    case OpenedGids::Verdict::kFresh:
      return std::nullopt;
    case OpenedGids::Verdict::kRepeated:
      why = " was opened before, and is over";
      break;
    case OpenedGids::Verdict::kOtherHolder:
      why = " is for the agent of incarnation " + std::to_string(holder) +
            ", which has been restarted since (this one is " +
            std::to_string(journal_.agent_incarnation()) + "), and may have been opened by it";
      break;
    case OpenedGids::Verdict::kTooOld:
      why = " is older than the last " + std::to_string(OpenedGids::kRemembered) +
            " branches that were opened here, and may have been among those before";
      break;
  }
  return CallError{.code = Code::kFailedPrecondition,
                   .reason = Reason::kNotActive,
                   .message = ToString(gid) + why + "; roll back and begin anew"};
}

void Driver::On(OpenAsked& event) {
  auto refuse = [&](const CallError& error) { event.reply(error); };
  const std::string key = KeyOf(event);
  if (auto it = openings_.find(key); it != openings_.end()) {
    Opening& known = it->second;
    if (known.enlisting.has_value()) return refuse(KeyIsTaken("an Enlist"));
    if (!known.answer.has_value()) {
      known.waiting.push_back(std::move(event.reply));
    } else if (known.results_dropped) {
      refuse({.code = Code::kFailedPrecondition,
              .reason = Reason::kSequenceGap,
              .message = "this Open was answered before, and its results were too large to be kept "
                         "for a repeat; roll back and begin anew"});
    } else {
      event.reply(*known.answer);
    }
    return;
  }
  const std::string& name = event.gid.has_value() ? event.gid->bqual.resource : event.resource;
  if (auto error = WhyNotServed(name)) return refuse(*error);
  Resource& resource = resources_.at(name);
  if (!event.gid.has_value() && LeaderOf(event.gtrid) == nullptr) return refuse(NoLeader());
  if (auto error = WhyNotBegun(event.gtrid)) return refuse(*error);
  if (auto error = WhyNotJournaled()) return refuse(*error);
  if (event.gid.has_value()) {
    if (auto error = WhyNotOpened(*event.gid, resource)) return refuse(*error);
  }
  if (auto error = WhyNoRoom(name, resource)) return refuse(*error);
  if (auto error = WhyNoSession(name, event.gtrid, event.client)) return refuse(*error);
  Session* session = resource.database->Acquire();
  if (event.gid.has_value()) {
    if (auto error = WhyNotOnce(*event.gid, event.holder)) {
      GiveSession(resource, event.gtrid, session);
      return refuse(*error);
    }
  }
  ++resource.open;
  Opening& opening = openings_[key];
  opening.gtrid = event.gtrid;
  opening.key = key;
  opening.resource = &resource;
  opening.session = session;
  opening.start = event.start;
  opening.work = std::move(event.work);
  opening.waiting.push_back(std::move(event.reply));
  if (event.gid.has_value()) {
    // The coordinator has it already, from Begin.
    BeginWork(*event.gid, opening, event.remaining);
  } else {
    Register(opening);
  }
}

void Driver::Register(Opening& opening) {
  opening.request_id = next_request_id_++;
  registering_[opening.request_id] = opening.key;
  opening.registers_until = clock_.Now() + kRegisterPatience;
  timers_.insert({.at = opening.registers_until,
                  .kind = TimerKind::kRegister,
                  .gid = {},
                  .request_id = opening.request_id});
  SendRegister(opening);
}

void Driver::SendRegister(const Opening& opening) {
  Peer* leader = LeaderOf(opening.gtrid);
  if (leader == nullptr) return;  // Said again to the next leader.
  link::RegisterAsked asked{.request = opening.request_id,
                            .gtrid = opening.gtrid,
                            .resource = opening.resource->options.name};
  if (opening.enlisting.has_value()) {
    if (opening.enlisting->role_unchecked) return;  // Its answer is awaited first.
    asked.app_held = opening.enlisting->app_held;
    asked.again = opening.enlisting->again;
  }
  leader->out.registers.push_back(std::move(asked));
}

void Driver::StopRegistering(const Opening& opening) {
  registering_.erase(opening.request_id);
  timers_.erase({.at = opening.registers_until,
                 .kind = TimerKind::kRegister,
                 .gid = {},
                 .request_id = opening.request_id});
}

void Driver::RefuseOpening(const std::string& key, const CallError& error) {
  auto it = openings_.find(key);
  if (it == openings_.end()) return;
  Opening& opening = it->second;
  StopRegistering(opening);
  if (opening.session != nullptr || opening.enlisting.has_value()) --opening.resource->open;
  if (opening.session != nullptr) GiveSession(*opening.resource, opening.gtrid, opening.session);
  for (const auto& reply : opening.waiting) reply(error);
  if (opening.enlisting.has_value()) {
    for (const auto& reply : opening.enlisting->waiting) reply(error);
  }
  openings_.erase(it);
}

void Driver::Registered(const link::RegisterAnswer& registered) {
  auto known = registering_.find(registered.request);
  if (known == registering_.end()) return;  // A repeat, or given up.
  const std::string key = known->second;
  Opening& opening = openings_.at(key);
  if (!registered.gid.has_value()) {
    RefuseOpening(key, {.code = registered.refusal.status.code(),
                        .reason = registered.refusal.reason,
                        .message = registered.refusal.status.message(),
                        .retry_delay_ms = kRetrySoonMs});
    return;
  }
  const Gid& gid = *registered.gid;
  if (gid.gtrid != opening.gtrid || gid.bqual.resource != opening.resource->options.name ||
      live_.contains(gid)) {
    LogError("bad_registration", {{"gtrid", ToString(opening.gtrid)}, {"gid", ToString(gid)}});
    RefuseOpening(key,
                  {.code = Code::kInternal,
                   .reason = Reason::kNone,
                   .message = "the coordinator registered \"" + ToString(gid) +
                              "\", which is not a fresh branch of " + ToString(opening.gtrid)});
    return;
  }
  if (auto over = WhyNotBegun(gid.gtrid)) {
    // The last word of a leader that is none any more: nobody would ever end such a branch.
    RefuseOpening(key, *over);
    return;
  }
  StopRegistering(opening);
  if (opening.enlisting.has_value()) {
    Enlisted(gid, opening, registered.remaining);
  } else {
    BeginWork(gid, opening, registered.remaining);
  }
}

Driver::Live& Driver::Track(const Gid& gid, Opening& opening, Duration remaining) {
  Live& live = live_[gid];
  live.resource = opening.resource;
  live.session = std::exchange(opening.session, nullptr);
  live.open_key = opening.key;
  live.since = clock_.Now();
  live.works_since = live.since;
  live.deadline = live.since + remaining;
  timers_.insert({.at = live.deadline, .kind = TimerKind::kDeadline, .gid = gid});
  return live;
}

// Of a three-phase commit: PREPARE brings the voters, and without them the agents could not end the
// branch by themselves.
bool Driver::IsPreparedLater(const Gid& gid) { return gid.bqual.mode == Mode::kQuorum; }

void Driver::BeginWork(const Gid& gid, Opening& opening, Duration remaining) {
  if (IsPreparedLater(gid)) opening.work.prepare = false;
  Live& live = Track(gid, opening, remaining);
  live.started_with_work = !opening.work.statements.empty();
  if (live.started_with_work) live.sequence.Began(1);
  live.core.Step(WorkBegan{.prepares = opening.work.prepare});
  adapters::StartOptions start = opening.start;
  start.lock_timeout_is_cap = !start.lock_timeout.has_value();
  if (start.lock_timeout_is_cap) start.lock_timeout = options_.lock_timeout;
  live.session->Post(
      StartTask{.gid = gid, .options = start, .work = std::exchange(opening.work, {})});
}

Duration Driver::Remaining(MonotonicTime deadline) const {
  return std::max(Duration::zero(), deadline - clock_.Now());
}

void Driver::AnswerOpening(Opening& opening, const Live& live, const ResultMemory::Share& share) {
  opening.answer->remaining = Remaining(live.deadline);
  for (const auto& reply : std::exchange(opening.waiting, {})) {
    OpenAnswer answer = *opening.answer;
    answer.held = share;
    reply(std::move(answer));
  }
}

// The database only knows that somebody cancelled it.
void Driver::SayInterrupted(const Refusal& why, WorkDone* done) {
  if (!done->worked.error.has_value()) return;
  StatementError& error = *done->worked.error;
  error.message = why.message + " while the statement ran (" + error.message + ")";
  error.cause = why.cause;
  if (!why.code.empty()) error.code = why.code;
  error.dooms = true;
}

void Driver::On(WorkDone& event) {
  Live* live = Find(event.gid);
  if (live == nullptr) return;
  live->sequence.Ended();
  live->verdict.reset();
  if (const std::optional<Refusal> why = live->core.interrupted()) SayInterrupted(*why, &event);
  Deliver(event.gid, *live,
          WorkEnded{.failure = std::move(event.failure),
                    .session_lost = event.session_lost,
                    .prepared = std::move(event.prepared)});
  std::vector<Reply<ExecuteAnswer>> waiting = std::exchange(live->waiting, {});
  if (event.starting && event.start_refusal.has_value()) {
    // The coordinator counts this branch already, so the transaction can't do without it.
    const CallError error{.code = Code::kAborted,
                          .reason = Reason::kDatabase,
                          .message = "the database of resource " + live->resource->options.name +
                                     " did not begin a branch: " + event.start_refusal->message +
                                     "; roll back and begin anew"};
    RefuseOpening(live->open_key, error);
    for (const auto& reply : waiting) reply(error);
    return;
  }
  live->stored = {};
  live->streamed = live->stream != nullptr;
  if (auto stream = std::exchange(live->stream, nullptr)) {
    return stream->End(event.rows_affected, event.worked.error);
  }
  live->stored_bytes = 0;
  live->stored_dropped = false;
  event.worked.verdict = std::exchange(live->verdict, std::nullopt);
  const size_t bytes = event.worked.bytes();
  if (event.starting) {
    Opening& opening = openings_.at(live->open_key);
    opening.answer = OpenAnswer{.gid = event.gid, .worked = std::move(event.worked)};
    AnswerOpening(opening, *live, event.share);
  } else {
    live->stored = std::move(event.worked);
  }
  for (const auto& reply : waiting) {
    reply(ExecuteAnswer{.worked = Replay(*live).value_or(Worked{}), .held = event.share});
  }
  if (live->core.over()) {
    DropLargeAnswers(*live);
  } else if (event.share != nullptr) {
    KeepLargeAnswer(event.gid, *live, bytes);
  }
}

std::optional<Worked> Driver::Replay(const Live& live) const {
  if (live.started_with_work && live.sequence.last() == 1) {
    auto opening = openings_.find(live.open_key);
    if (opening == openings_.end() || !opening->second.answer.has_value() ||
        opening->second.results_dropped) {
      return std::nullopt;
    }
    return opening->second.answer->worked;
  }
  if (live.streamed || live.stored_dropped) return std::nullopt;
  return live.stored;
}

CallError Driver::WhyNoWork(const Live& live) const {
  if (live.core.app_held()) {
    return {.code = Code::kInvalidArgument,
            .reason = Reason::kNone,
            .message = "the branch is app-held: work on the session that was enlisted"};
  }
  switch (live.core.phase()) {
    case Branch::Phase::kOpen:
    case Branch::Phase::kPreparing:
    case Branch::Phase::kPrepared:
    case Branch::Phase::kFinishing:
    case Branch::Phase::kFinished:
      return {.code = Code::kFailedPrecondition,
              .reason = Reason::kNotActive,
              .message = "the transaction takes no more work: Commit or Rollback arrived"};
    case Branch::Phase::kRollingBack:
    case Branch::Phase::kGone:
      break;
  }
  return {.code = Code::kNotFound,
          .reason = Reason::kBranchLost,
          .message = "the branch is lost (" + std::string(CauseName(live.core.refusal().cause)) +
                     ": " + live.core.refusal().message + "); roll back and begin anew"};
}

CallError Driver::UnknownBranch(const Gid& gid) const {
  return {.code = Code::kNotFound,
          .reason = Reason::kBranchLost,
          .message = "this agent does not know the branch " + ToString(gid) +
                     ": it restarted, or the transaction is over; roll back and begin anew"};
}

std::optional<CallError> Driver::WhyNotNext(const Live& live, uint64_t seq) const {
  if (!live.core.takes_work()) return WhyNoWork(live);
  auto refusal = [](std::string why) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kSequenceGap,
                     .message = std::move(why)};
  };
  const std::string last = std::to_string(live.sequence.last());
  switch (live.sequence.Asked(seq)) {
    case WorkSequence::Verdict::kRun:
      // Whoever names a branch before its Open has answered has guessed.
      if (live.core.working()) {
        return refusal("the branch is still being opened: wait for the answer of Open");
      }
      return std::nullopt;
    case WorkSequence::Verdict::kReplay:
    case WorkSequence::Verdict::kJoin:
      return refusal(
          "seq " + last +
          " was used before, and an answer that was streamed or is very large is not repeated; "
          "roll back and begin anew");
    case WorkSequence::Verdict::kBusy:
      return refusal("seq " + std::to_string(seq) + " came while seq " + last +
                     " still runs: wait for its answer");
    case WorkSequence::Verdict::kGap:
      break;
  }
  return refusal("seq " + std::to_string(seq) + " is neither the last one, " + last +
                 ", nor the next");
}

void Driver::On(ExecuteAsked& event) {
  Live* live = Find(event.gid);
  if (live == nullptr) return event.reply(UnknownBranch(event.gid));
  const WorkSequence::Verdict verdict = live->sequence.Asked(event.seq);
  if (verdict == WorkSequence::Verdict::kReplay) {
    if (auto worked = Replay(*live)) {
      return event.reply(ExecuteAnswer{.worked = *std::move(worked)});
    }
  }
  if (verdict == WorkSequence::Verdict::kJoin && live->stream == nullptr) {
    live->waiting.push_back(std::move(event.reply));
    return;
  }
  if (auto error = WhyNotNext(*live, event.seq)) return event.reply(*error);
  live->sequence.Began(event.seq);
  if (IsPreparedLater(event.gid)) event.work.prepare = false;
  live->works_since = clock_.Now();
  live->core.Step(WorkBegan{.prepares = event.work.prepare});
  live->session->Post(RunTask{.gid = event.gid, .work = std::move(event.work)});
  live->waiting.push_back(std::move(event.reply));
}

void Driver::On(StreamAsked& event) {
  Live* live = Find(event.gid);
  if (live == nullptr) return event.stream->Fail(UnknownBranch(event.gid));
  if (auto error = WhyNotNext(*live, event.seq)) return event.stream->Fail(*error);
  live->sequence.Began(event.seq);
  live->works_since = clock_.Now();
  live->core.Step(WorkBegan{});
  live->session->Post(StreamTask{
      .gid = event.gid, .statement = std::move(event.statement), .stream = event.stream});
  live->stream = std::move(event.stream);
}

void Driver::On(PrepareDone& event) {
  Live* live = Find(event.gid);
  if (live == nullptr) return;
  Deliver(event.gid, *live, event.answer);
}

void Driver::On(RollbackDone& event) {
  if (Live* live = Find(event.gid)) {
    Deliver(event.gid, *live, SessionRolledBack{.session_lost = event.session_lost});
  }
}

void Driver::On(FinishDone& event) {
  Live* live = Find(event.gid);
  if (live == nullptr) return;
  const auto* answer = std::get_if<FinishAnswered>(&event.answer);
  if (answer != nullptr && (answer->finish == branch::Finish::kTransient ||
                            answer->finish == branch::Finish::kRefused)) {
    const std::string gid = ToString(event.gid);
    LogNews(answer->finish == branch::Finish::kRefused ? LogLevel::kError : LogLevel::kDebug,
            "finish_waits", gid, {{"gid", gid}, {"detail", answer->detail}});
  }
  std::visit([&](const auto& answered) { Deliver(event.gid, *live, answered); }, event.answer);
  if (live->forgotten && live->core.hazard()) Forget(event.gid);
}

}  // namespace assent::agent
