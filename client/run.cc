// Client::Run: retries a whole transaction after a transient abort.
#include "client/internal/body.h"
#include "client/internal/transaction_impl.h"
#include "client/transaction.h"

namespace assent::client {

RunResult Client::Run(const BeginOptions& options, const Body& body,
                      std::chrono::milliseconds retry_for) {
  return RunWith([&options] { return options; }, body, retry_for);
}

RunResult Client::RunWith(const std::function<BeginOptions()>& options, const Body& body,
                          std::chrono::milliseconds retry_for) {
  const MonotonicTime give_up_at = impl_->clock().Now() + retry_for;
  internal::Backoff backoff;
  bool refused_before = false;
  for (int attempt = 1;; ++attempt) {
    RunResult result;
    result.attempts = attempt;
    BeginOptions begin = options();
    begin.strict = true;
    const bool has_key = !begin.client_key.empty();
    Result<Transaction> transaction = Begin(std::move(begin));
    bool transient = false;
    if (transaction.ok()) {
      refused_before = false;
      result.gtrid = transaction->gtrid();
      if (!transaction->already_committed()) {
        const internal::BodyEnd end =
            internal::RunBody(*transaction->impl_, [&] { return body(*transaction); });
        result.error = end.status;
        result.exception = end.exception;
      }
      static_cast<CommitResult&>(result) = transaction->Commit();
      transient = result.aborted() && result.abort.retryable();
    } else {
      result.error = transaction.status();
      const Code code = result.error.code();
      if (has_key && code != Code::kAborted && code != Code::kInvalidArgument) {
        result.why_unknown = result.error;  // Another transaction with this key may have committed.
      } else {
        result.outcome = Outcome::kAborted;
        result.abort.message = result.error.message();
      }
      // A connection that could not begin gets one chance to be replaced.
      transient = code == Code::kAborted
                      ? !std::exchange(refused_before, true)
                      : code == Code::kUnavailable || code == Code::kResourceExhausted ||
                            code == Code::kDeadlineExceeded || code == Code::kAlreadyExists;
    }
    if (!transient) return result;
    const std::chrono::milliseconds pause = backoff.Next({});
    if (impl_->clock().Now() + pause >= give_up_at) return result;
    impl_->clock().Sleep(pause);
  }
}

}  // namespace assent::client
