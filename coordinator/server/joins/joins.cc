#include "coordinator/server/joins/joins.h"

#include <algorithm>
#include <string>

#include "base/log/log.h"
#include "base/mutant.h"
#include "coordinator/server/transactions/admission.h"

namespace assent::coordinator {
namespace {

constexpr uint32_t kJoinRetryMs = 50;
// Agents roll back at the deadline by their own clocks, which would hide the cause.
constexpr std::chrono::milliseconds kJoinDeadlineMargin{100};
// A correct program may leave an open-ended join unfinished in every transaction, so Commit waits
// only this fraction of join_wait for it.
constexpr int kOpenEndedWaitDivisor = 8;

}  // namespace

void Joins::Start(StartJoinCall& call) {
  if (!live_.IsActive(call.gtrid)) return call.reply(NotActive(call.gtrid));
  // A retry must never be told that unfinished work is complete.
  if (node_.limits().strict_joins || !call.join.key.empty()) call.join.open_ended_client = 0;
  Joined& joined = all_[call.gtrid];
  JoinTable::Started started = joined.table.Start(call.join);
  Schedule(call.gtrid, joined);
  using Admission = JoinTable::Admission;
  switch (started.admission) {
    case Admission::kStarted:
    case Admission::kAlreadyFinished:
      return call.reply(
          StartJoinAnswer{.already_finished = started.admission == Admission::kAlreadyFinished,
                          .result = std::move(started.result),
                          .remaining = live_.all().at(call.gtrid).deadline - node_.now()});
    case Admission::kKeyInUse:
      return call.reply(
          Refusal{.status = Status(Code::kAlreadyExists, "the join with key '" + call.join.key +
                                                             "' has not finished yet: retry later"),
                  .reason = Reason::kKeyInUse,
                  .retry_delay_ms = kJoinRetryMs,
                  .gtrid = ToString(call.gtrid)});
    case Admission::kKeyReused:
      return call.reply(Refusal{InvalidArgument(
          "key '" + call.join.key + "' or join_id '" + call.join.id +
          "' was used in this transaction for a different request (another fingerprint): give "
          "each request its own")});
    case Admission::kTooMany:
      return call.reply(Refusal{InvalidArgument("transaction " + ToString(call.gtrid) + " has " +
                                                std::to_string(JoinTable::kJoinsMax) +
                                                " joins, the maximum: do more work in each call"),
                                Reason::kLimit});
  }
}

void Joins::Finish(FinishJoinCall& call) {
  if (call.failure && live_.contains(call.gtrid) && !MutantOn(Mutant::kJoinFailureIgnored)) {
    AbortReason reason{.cause = call.failure->cause == branch::Cause::kNone
                                    ? AbortCause::kClientRollback
                                    : AbortCause::kBranchVotedNo,
                       .failure = *call.failure};
    reason.failure.message =
        all_[call.gtrid].table.Describe(call.join_id) + " failed: " + call.failure->message;
    live_.Deliver(call.gtrid, JoinFailed{std::move(reason), call.resource});
  } else if (live_.IsActive(call.gtrid)) {
    Joined& joined = all_[call.gtrid];
    if (!joined.table.Finish(call.join_id, std::move(call.result))) {
      return call.reply(Refusal{NotFound("transaction " + ToString(call.gtrid) + " has no join '" +
                                         call.join_id + "': pass the join_id of StartJoin")});
    }
    KeepTickets(call, joined);
    Schedule(call.gtrid, joined);
  }
  call.reply(OutcomeOf(call.gtrid));
}

// A vote for another branch could commit work that is not complete.
void Joins::KeepTickets(FinishJoinCall& call, Joined& joined) {
  const CommitProtocol& core = *live_.all().at(call.gtrid).core;
  for (Ticket& ticket : call.tickets) {
    const CommitProtocol::Branch* branch = core.Newest(ticket.gid);
    if (branch == nullptr || !branch->app_held) continue;
    if (branch->app_held->join != call.join_id && !MutantOn(Mutant::kJoinTicketOfOther)) continue;
    joined.tickets.try_emplace(branch->gid, std::move(ticket));
  }
}

void Joins::AddTickets(CommitCall& call) const {
  const auto it = all_.find(call.gtrid);
  if (it == all_.end()) return;
  for (const auto& [gid, ticket] : it->second.tickets) call.tickets.push_back(ticket);
}

std::optional<Refusal> Joins::WhyNoBranch(const AddBranchCall& call) const {
  if (!live_.contains(call.gtrid)) return recorded_.WhyNoWork(call.gtrid);
  if (!live_.IsActive(call.gtrid)) return RefusalOf(RegistrationRefusal::kNotActive, call.gtrid);
  const auto it = all_.find(call.gtrid);
  if (call.join_id.empty() || (it != all_.end() && it->second.table.IsUnfinished(call.join_id))) {
    return std::nullopt;
  }
  return Refusal{
      FailedPrecondition("transaction " + ToString(call.gtrid) + " has no unfinished join '" +
                         call.join_id + "': add the branch between StartJoin and FinishJoin"),
      Reason::kNotActive};
}

bool Joins::Holds(CommitCall& call) {
  const auto it = all_.find(call.gtrid);
  if (it == all_.end() || it->second.table.AllFinished()) return false;
  Joined& joined = it->second;
  if (joined.held.size() >= node_.limits().waiters_max) {
    call.reply(CommitAnswer{.outcome = Outcome::kUnknown});
    return true;
  }
  if (!joined.held_since) joined.held_since = node_.now();
  joined.held.push_back(std::move(call));
  Schedule(it->first, joined);
  return true;
}

void Joins::Schedule(const Gtrid& gtrid, Joined& joined) {
  if (joined.held.empty()) return;
  MonotonicTime due = node_.now();
  if (live_.IsActive(gtrid) && !joined.table.AllFinished()) {
    const Duration wait =
        node_.limits().join_wait / (joined.table.OnlyOpenEnded() ? kOpenEndedWaitDivisor : 1);
    due = std::min(joined.held_since.value_or(due) + wait,
                   live_.all().at(gtrid).deadline - kJoinDeadlineMargin);
  }
  node_.timers().Cancel(joined.timer);
  joined.timer = node_.timers().Add(due, [this, gtrid] { TimerFired(gtrid); });
}

void Joins::TimerFired(const Gtrid& gtrid) {
  Joined& joined = all_.at(gtrid);
  std::vector<CommitCall> held = std::exchange(joined.held, {});
  if (!live_.contains(gtrid)) {
    all_.erase(gtrid);
  } else if (!joined.table.AllFinished()) {
    const std::string unfinished = joined.table.DescribeUnfinished();
    auto reason =
        joined.table.WaitExpired([this](uint64_t client) { return clients_.IsConnected(client); });
    if (reason) {
      live_.Deliver(gtrid, JoinFailed{*std::move(reason)});
    } else {
      LogWarning(
          "join_left_open",
          {{"gtrid", ToString(gtrid)},
           {"join", unfinished},
           {"effect", "its work so far is committed, whether it is complete or not"},
           {"remedy", "finish joins explicitly (docs/guides/client.md), and set strict_joins"}});
    }
  }
  for (CommitCall& call : held) commit_(call);
}

// The held calls are released by the timer, since the transaction is still being removed.
void Joins::TransactionDecided(const Gtrid& gtrid, bool committed_without_record) {
  const auto it = all_.find(gtrid);
  if (it == all_.end()) return;
  if (committed_without_record) node_.RememberCommit(gtrid);
  if (it->second.held.empty()) {
    all_.erase(it);
  } else {
    Schedule(gtrid, it->second);
  }
}

void Joins::OnLeadershipLost(const Refusal& why) {
  for (const auto& [gtrid, joined] : std::exchange(all_, {})) {
    node_.timers().Cancel(joined.timer);
    for (const CommitCall& call : joined.held) call.reply(why);
  }
}

Answer<FinishJoinAnswer> Joins::OutcomeOf(const Gtrid& gtrid) {
  if (live_.contains(gtrid)) return FinishJoinAnswer{};
  const Answer<RollbackAnswer> answer = recorded_.OutcomeOf(gtrid);
  if (const auto* refusal = std::get_if<Refusal>(&answer)) return *refusal;
  const auto& known = std::get<RollbackAnswer>(answer);
  return FinishJoinAnswer{known.outcome, known.abort};
}

Refusal Joins::NotActive(const Gtrid& gtrid) {
  const Answer<FinishJoinAnswer> answer = OutcomeOf(gtrid);
  if (const auto* refusal = std::get_if<Refusal>(&answer)) return *refusal;
  const std::optional<AbortReason>& abort = std::get<FinishJoinAnswer>(answer).abort;
  return {FailedPrecondition("transaction " + ToString(gtrid) + " can't be joined: " +
                             (abort ? "it was aborted, " + std::string(AbortCauseName(abort->cause))
                                    : "its caller has already ended it")),
          Reason::kNotActive};
}

}  // namespace assent::coordinator
