// A called service's unit of work in its caller's transaction.
#pragma once

#include <exception>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "client/outcome.h"
#include "client/transaction.h"

namespace assent::client {

struct [[nodiscard]] JoinResult {
  // OK         the work is complete, and is committed if the caller commits.
  // ABORTED    the transaction is aborted; see `abort`.
  // UNKNOWN    no coordinator confirmed the end of the join. Complete work may still be committed.
  // DATA_LOSS  atomicity was violated: data may have been kept.
  // From RunJoin also the errors of Client::StartJoin; the body has not run then.
  Status status;
  Abort abort;
  std::string result;
  // An earlier join with this key did the work, and `result` is the one that it stored.
  bool replayed = false;
  // With `replayed`: `result` is empty because it did not fit into the transaction's 1 MiB.
  bool result_dropped = false;
  // The exception that the body of RunJoin or ServeCall threw, if any.
  std::exception_ptr exception;
  // With JoinOptions::call_id: unless it is empty, send it as the reply's kReceiptMetadataKey.
  std::string receipt = {};
  // From ServeCall: only this call has failed, and `status` is the error of its body.
  bool undone = false;

  bool ok() const { return status.ok(); }
};

// Movable. Destroying it without Finish aborts the transaction.
class JoinedWork {
 public:
  Transaction& transaction() { return transaction_; }

  // A join with this key has finished. Work is refused, and Finish returns the stored result.
  bool already_finished() const { return end_ && end_->replayed; }

  // Prepares the application's connections and finishes the join. Call it before answering the
  // caller. If an operation has failed or is still running, it aborts the transaction instead.
  // Further calls return the same result.
  JoinResult Finish(std::string result = {});

 private:
  friend class Client;
  JoinedWork(Transaction transaction, std::optional<JoinResult> end)
      : transaction_(std::move(transaction)), end_(std::move(end)) {}

  Transaction transaction_;
  std::optional<JoinResult> end_;
};

}  // namespace assent::client
