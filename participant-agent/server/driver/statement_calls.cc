#include "participant-agent/server/driver/statement_calls.h"

#include <utility>

#include "participant-agent/core/branch_rules.h"
#include "participant-agent/server/state/refusals.h"
#include "participant-agent/server/state/row_stream.h"

namespace assent::agent {
namespace {

// The database reports only that the statement was cancelled.
void ExplainInterruption(const Refusal& why, WorkDone* done) {
  if (!done->worked.error.has_value()) return;
  StatementError& error = *done->worked.error;
  error.message = why.message + " while the statement ran (" + error.message + ")";
  error.cause = why.cause;
  if (!why.code.empty()) error.code = why.code;
  error.dooms = true;
}

CallError UnknownBranch(const Gid& gid) {
  return BranchLost(
      "this agent does not know the branch " + ToString(gid) +
      ": it restarted, or the transaction has ended; roll back and start a new transaction");
}

// The grant may have been withdrawn since Open.
std::optional<CallError> WhyDenied(const access::Permit& permit, const LiveBranch& live) {
  if (auto error = WhyNotOpener(permit, live.opener)) return error;
  return live.read_only ? std::nullopt : DenialOf(permit.CheckWrite(live.resource->name()));
}

}  // namespace

void StatementCalls::On(ExecuteAsked& event) {
  const LiveBranch* live = branches_.Find(event.gid);
  if (live == nullptr) return event.reply(UnknownBranch(event.gid));
  if (auto error = WhyDenied(event.permit, *live)) return event.reply(*error);
  Calls& calls = CallsOf(event.gid, *live);
  const WorkSequence::Verdict verdict = calls.sequence.Asked(event.seq);
  if (event.seq == calls.sequence.last() && event.work.digest != calls.digest &&
      calls.stream == nullptr && !calls.streamed) {
    return event.reply(DifferentRequest("seq " + std::to_string(event.seq),
                                        "send it with seq " + std::to_string(event.seq + 1)));
  }
  if (verdict == WorkSequence::Verdict::kReplay) {
    if (auto worked = Replay(*live, calls)) {
      return event.reply(ExecuteAnswer{.worked = *std::move(worked)});
    }
  }
  if (verdict == WorkSequence::Verdict::kJoin && calls.stream == nullptr) {
    calls.waiting.push_back(std::move(event.reply));
    return;
  }
  if (auto error = WhyNotNext(*live, calls, event.seq)) return event.reply(*error);
  calls.sequence.Began(event.seq);
  calls.digest = event.work.digest;
  calls.streamed = false;
  if (IsPreparedLater(event.gid)) event.work.prepare = false;
  const WorkBegan began{.prepares = event.work.prepare};
  branches_.Run(event.gid, began, RunTask{.gid = event.gid, .work = std::move(event.work)});
  calls.waiting.push_back(std::move(event.reply));
}

void StatementCalls::On(StreamAsked& event) {
  const LiveBranch* live = branches_.Find(event.gid);
  if (live == nullptr) return event.stream->Fail(UnknownBranch(event.gid));
  if (auto error = WhyDenied(event.permit, *live)) return event.stream->Fail(*error);
  Calls& calls = CallsOf(event.gid, *live);
  if (auto error = WhyNotNext(*live, calls, event.seq)) return event.stream->Fail(*error);
  calls.sequence.Began(event.seq);
  branches_.Run(
      event.gid, WorkBegan{},
      StreamTask{
          .gid = event.gid, .statement = std::move(event.statement), .stream = event.stream});
  calls.stream = std::move(event.stream);
}

void StatementCalls::On(WorkDone& event) {
  const LiveBranch* live = branches_.Find(event.gid);
  if (live == nullptr) return;
  Calls& calls = CallsOf(event.gid, *live);
  calls.sequence.Ended();
  calls.verdict.reset();
  if (const auto why = live->core.interrupted()) ExplainInterruption(*why, &event);
  branches_.Deliver(event.gid, WorkEnded{.failure = std::move(event.failure),
                                         .session_lost = event.session_lost,
                                         .prepared = std::move(event.prepared)});
  std::vector<Reply<ExecuteAnswer>> waiting = std::exchange(calls.waiting, {});
  if (event.starting && event.start_refusal.has_value()) {
    // The coordinator counts this branch already, so the transaction can't do without it.
    const bool permanent = event.start_refusal->cause == Cause::kMisuse;
    const CallError error{.code = permanent ? Code::kInvalidArgument : Code::kAborted,
                          .reason = Reason::kDatabase,
                          .message = "the database of resource " + live->resource->name() +
                                     " did not begin a branch: " + event.start_refusal->message +
                                     "; roll back and start a new transaction"};
    openings_.Refuse(live->open_key, error);
    for (const auto& reply : waiting) reply(error);
    return;
  }
  calls.stored = {};
  calls.streamed = calls.stream != nullptr;
  if (auto stream = std::exchange(calls.stream, nullptr)) {
    return stream->End(event.rows_affected, event.worked.error);
  }
  calls.stored_bytes = 0;
  calls.stored_dropped = false;
  event.worked.verdict = std::exchange(calls.verdict, std::nullopt);
  const size_t bytes = event.worked.bytes();
  if (event.starting) {
    openings_.Complete(*live, event);
  } else {
    calls.stored = std::move(event.worked);
  }
  for (const auto& reply : waiting) {
    reply(ExecuteAnswer{.worked = Replay(*live, calls).value_or(Worked{}), .held = event.share});
  }
  if (live->core.over()) {
    DropLargeReplies(event.gid, *live);
  } else if (event.share != nullptr) {
    KeepLargeReply(event.gid, bytes);
  }
}

// Finished branches are too many to keep a large result for each. A retry of such a call is
// refused.
void StatementCalls::DropLargeReplies(const Gid& gid, const LiveBranch& live) {
  Calls& calls = CallsOf(gid, live);
  calls.stored_bytes = 0;
  if (calls.stored.bytes() > kStoredReplyBytesMax) {
    calls.stored = {};
    calls.stored_dropped = true;
  }
  openings_.DropLargeReply(live);
}

void StatementCalls::FailAll(const CallError& error) {
  for (const auto& [gid, calls] : calls_) {
    for (const auto& reply : calls.waiting) reply(error);
    if (calls.stream != nullptr) calls.stream->Fail(error);
  }
  calls_.clear();
}

StatementCalls::Calls& StatementCalls::CallsOf(const Gid& gid, const LiveBranch& live) {
  const auto [it, added] = calls_.try_emplace(gid);
  if (added && live.started_with_work) {
    it->second.sequence.Began(1);
    it->second.digest = openings_.DigestOf(live);
  }
  return it->second;
}

std::optional<CallError> StatementCalls::WhyNotNext(const LiveBranch& live, const Calls& calls,
                                                    uint64_t seq) const {
  if (!live.core.takes_work()) return WhyNoWork(live.core);
  const std::string last = std::to_string(calls.sequence.last());
  switch (calls.sequence.Asked(seq)) {
    case WorkSequence::Verdict::kRun:
      // The caller used the gid before Open returned.
      if (live.core.working()) {
        return SequenceGap("the branch is still being opened: wait for Open to return");
      }
      return std::nullopt;
    case WorkSequence::Verdict::kReplay:
    case WorkSequence::Verdict::kJoin:
      return SequenceGap("seq " + last +
                         " was already used, and a streamed or very large reply is not repeated; "
                         "roll back and start a new transaction");
    case WorkSequence::Verdict::kBusy:
      return SequenceGap("seq " + std::to_string(seq) + " arrived while seq " + last +
                         " is still running: wait for its reply");
    case WorkSequence::Verdict::kGap:
      break;
  }
  return SequenceGap("seq " + std::to_string(seq) + " is out of order: it must be the last seq, " +
                     last + ", or the next");
}

std::optional<Worked> StatementCalls::Replay(const LiveBranch& live, const Calls& calls) const {
  if (live.started_with_work && calls.sequence.last() == 1) return openings_.Replay(live);
  if (calls.streamed || calls.stored_dropped) return std::nullopt;
  return calls.stored;
}

// Retries are rare and every open branch may have a large reply, so the oldest ones are evicted.
void StatementCalls::KeepLargeReply(const Gid& gid, size_t bytes) {
  std::erase(large_, gid);
  large_.push_front(gid);
  calls_.at(gid).stored_bytes = bytes;
  size_t kept = 0;
  std::erase_if(large_, [&](const Gid& one) {
    const auto other = calls_.find(one);
    // Erased, or replaced by a small reply.
    if (other == calls_.end() || other->second.stored_bytes == 0) return true;
    kept += other->second.stored_bytes;
    if (kept <= kLargeAnswersMax || one == gid) return false;
    DropLargeReplies(one, *branches_.Find(one));
    return true;
  });
}

}  // namespace assent::agent
