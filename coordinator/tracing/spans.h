// The spans of a transaction, from what its coordinator has noted of it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/transactions/trace_context.h"
#include "coordinator/core/transactions/transaction_view.h"

namespace assent::coordinator {

struct Span {
  // The numbers are those of OpenTelemetry's SpanKind.
  enum class Kind : uint8_t { kInternal = 1, kClient = 3 };

  TraceId trace;
  SpanId id = 0;
  SpanId parent = 0;
  std::string name;
  Kind kind = Kind::kInternal;
  MonotonicTime begin{};
  MonotonicTime end{};
  std::vector<std::pair<std::string, std::string>> attributes{};
  bool failed = false;
  std::string error{};  // Why it failed; may be empty.
};

// "transaction", and below it "begin", "work", "prepare RESOURCE" for each vote, "decide", and
// "commit RESOURCE" or "rollback RESOURCE" for each branch that wrote. Nobody waits for the
// branches of an aborted transaction: their rollback is the moment in which it was ordered.
//
// `ended` has ended, and has a trace that is to be recorded.
std::vector<Span> SpansOf(const TransactionView& ended);

// The most that SpansOf answers for it.
inline size_t SpanCountMax(const TransactionView& ended) { return 4 + 2 * ended.branches.size(); }

// Longer messages of databases are cut: they may repeat whole parameters.
inline constexpr size_t kErrorBytesMax = 1'024;

}  // namespace assent::coordinator
