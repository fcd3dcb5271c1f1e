// Relates a transaction to the traces of the services that use it, by W3C Trace Context
// (https://www.w3.org/TR/trace-context/). The traceparent header names a trace and a span in it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace assent::coordinator {

struct TraceId {
  uint64_t high = 0;
  uint64_t low = 0;

  bool operator==(const TraceId&) const = default;
};
using SpanId = uint64_t;  // 0: none.

struct TraceContext {
  TraceId trace;
  SpanId span = 0;
  bool sampled = false;  // The caller records this trace.

  bool operator==(const TraceContext&) const = default;
};

// As in traceparent: 32 and 16 hexadecimal digits.
std::string ToHex(const TraceId& trace);
std::string ToHex(SpanId span);

// nullopt for values that the specification says to ignore. Of a later version, only the known
// fields are parsed.
std::optional<TraceContext> ParseTraceparent(std::string_view text);
std::string TraceparentOf(const TraceContext& context);

struct TransactionTrace {
  // The transaction's own span, or the caller's if none is recorded. It is the parent of the spans
  // of the transaction's work.
  TraceContext context;
  SpanId parent = 0;      // Of the transaction's span.
  bool recorded = false;  // Spans are recorded.

  bool operator==(const TransactionTrace&) const = default;
};

// `caller`: the context passed to Begin. `on`: a span collector is configured. The ids are derived
// from the gtrid, so they can be computed from it again. nullopt if the transaction is in no trace.
std::optional<TransactionTrace> TraceOf(const Gtrid& gtrid,
                                        const std::optional<TraceContext>& caller, bool on);

// For log lines; empty if there is no trace.
std::string TraceIdOf(const std::optional<TransactionTrace>& trace);

// The id of a child span of `above`, one for each `number`.
SpanId ChildSpanId(SpanId above, uint64_t number);

}  // namespace assent::coordinator
