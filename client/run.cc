// Client::Run: retries a whole transaction after a transient abort.
#include "client/internal/transaction/body.h"
#include "client/internal/transaction/transaction_impl.h"
#include "client/internal/values/error_messages.h"
#include "client/transaction.h"

namespace assent::client {
namespace {

std::vector<uint64_t> ConnectionIdsOf(const BeginOptions& options) {
  std::vector<uint64_t> ids;
  for (const PlannedBranch& branch : options.branches) {
    if (branch.session) ids.push_back(branch.session->connection_id());
  }
  return ids;
}

}  // namespace

RunResult Client::Run(const BeginOptions& options, const Body& body,
                      std::chrono::milliseconds retry_for) {
  return RunWith([&options] { return options; }, body, retry_for);
}

RunResult Client::RunWith(const std::function<BeginOptions()>& options, const Body& body,
                          std::chrono::milliseconds retry_for) {
  const MonotonicTime give_up_at = impl_->clock().Now() + retry_for;
  internal::Backoff backoff;
  const auto wait_for_retry = [&] {
    const std::chrono::milliseconds pause = backoff.Next({});
    if (impl_->clock().Now() + pause >= give_up_at) return false;
    impl_->clock().Sleep(pause);
    return true;
  };
  std::vector<uint64_t> previous_ids;
  bool refused_before = false;
  for (int attempt = 1;; ++attempt) {
    RunResult result;
    result.attempts = attempt;
    BeginOptions begin;
    try {
      begin = options();
    } catch (const std::exception& error) {
      const bool unreachable =
          internal::IsConnectFailure(error.what()) ||
          internal::TransientCauseIn(error.what()) == BranchCause::kConnectionLost;
      if (unreachable && wait_for_retry()) continue;
      throw;
    }
    const std::vector<uint64_t> ids = ConnectionIdsOf(begin);
    const bool replaced = std::exchange(previous_ids, ids) != ids;
    begin.strict = true;
    const bool has_key = !begin.client_key.empty();
    BranchCause cause = BranchCause::kUnspecified;
    Result<Transaction> transaction = BeginWithCause(std::move(begin), &cause);
    bool transient = false;
    if (transaction.ok()) {
      refused_before = false;
      if (!transaction->already_committed()) {
        const internal::BodyEnd end =
            internal::RunBody(*transaction->impl_, [&] { return body(*transaction); });
        result.error = end.status;
        result.exception = end.exception;
      }
      static_cast<CommitResult&>(result) = transaction->Commit();
      if (!transaction->local()) result.gtrid = transaction->gtrid();
      transient = result.aborted() && result.abort.retryable();
    } else {
      result.error = transaction.status();
      const Code code = result.error.code();
      if (has_key && code != Code::kAborted && code != Code::kInvalidArgument) {
        result.why_unknown = result.error;  // Another transaction with this key may have committed.
      } else {
        result.outcome = Outcome::kAborted;
        result.abort.message = result.error.message();
        if (IsRetryable(cause)) {
          result.abort.cause = AbortCause::kBranchVotedNo;
          result.abort.branch_cause = cause;
        }
      }
      // A connection that could not begin gets one chance to be replaced. After a switchover
      // its replacements may fail too.
      const bool may_recover =
          cause == BranchCause::kNotPrimary || (replaced && IsRetryable(cause));
      transient = code == Code::kAborted
                      ? !std::exchange(refused_before, true) || may_recover
                      : code == Code::kUnavailable || code == Code::kResourceExhausted ||
                            code == Code::kDeadlineExceeded || code == Code::kAlreadyExists;
    }
    if (!transient || !wait_for_retry()) return result;
  }
}

}  // namespace assent::client
