#include "coordinator/core/transactions/trace_context.h"

#include <algorithm>

namespace assent::coordinator {
namespace {

// "00-<32 digits>-<16 digits>-<2 digits>"
constexpr size_t kTraceAt = 3;
constexpr size_t kSpanAt = 36;
constexpr size_t kFlagsAt = 53;
constexpr size_t kLength = 55;
constexpr uint64_t kSampled = 1;

void AppendHex(uint64_t value, int digits, std::string* out) {
  for (int shift = 4 * (digits - 1); shift >= 0; shift -= 4) {
    *out += "0123456789abcdef"[value >> shift & 0xF];
  }
}

// Lowercase only, as the specification requires.
std::optional<uint64_t> ReadHex(std::string_view digits) {
  uint64_t value = 0;
  for (const char c : digits) {
    const bool letter = c >= 'a' && c <= 'f';
    if (!letter && (c < '0' || c > '9')) return std::nullopt;
    value = value << 4 | static_cast<uint64_t>(letter ? c - 'a' + 10 : c - '0');
  }
  return value;
}

// The finalizer of splitmix64: each bit of the result depends on every bit of `x`.
uint64_t Mixed(uint64_t x) {
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ull;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBull;
  return x ^ (x >> 31);
}

// Never returns 0, which is not a valid id.
uint64_t IdFrom(const Gtrid& gtrid, uint64_t kind) {
  uint64_t id = kind * 0x9E3779B97F4A7C15ull;
  for (const char c : gtrid.cluster) id = Mixed(id ^ static_cast<unsigned char>(c));
  for (const uint64_t part : {gtrid.incarnation, uint64_t{gtrid.group}, gtrid.epoch, gtrid.seq}) {
    id = Mixed((id ^ part) + 0x9E3779B97F4A7C15ull);
  }
  return std::max<uint64_t>(id, 1);
}

}  // namespace

std::string ToHex(const TraceId& trace) {
  std::string text;
  AppendHex(trace.high, 16, &text);
  AppendHex(trace.low, 16, &text);
  return text;
}

std::string ToHex(SpanId span) {
  std::string text;
  AppendHex(span, 16, &text);
  return text;
}

std::optional<TraceContext> ParseTraceparent(std::string_view text) {
  if (text.size() < kLength) return std::nullopt;
  const std::string_view version = text.substr(0, 2);
  if (!ReadHex(version) || version == "ff") return std::nullopt;
  const bool more = text.size() > kLength;
  if (more && (version == "00" || text[kLength] != '-')) return std::nullopt;
  for (const size_t dash : {kTraceAt - 1, kSpanAt - 1, kFlagsAt - 1}) {
    if (text[dash] != '-') return std::nullopt;
  }
  const auto high = ReadHex(text.substr(kTraceAt, 16));
  const auto low = ReadHex(text.substr(kTraceAt + 16, 16));
  const auto span = ReadHex(text.substr(kSpanAt, 16));
  const auto flags = ReadHex(text.substr(kFlagsAt, 2));
  if (!high || !low || !span || !flags) return std::nullopt;
  if ((*high == 0 && *low == 0) || *span == 0) return std::nullopt;
  return TraceContext{{*high, *low}, *span, (*flags & kSampled) != 0};
}

std::string TraceparentOf(const TraceContext& context) {
  return "00-" + ToHex(context.trace) + "-" + ToHex(context.span) +
         (context.sampled ? "-01" : "-00");
}

std::optional<TransactionTrace> TraceOf(const Gtrid& gtrid,
                                        const std::optional<TraceContext>& caller, bool on) {
  if (!on || (caller && !caller->sampled)) {
    if (!caller) return std::nullopt;
    return TransactionTrace{.context = *caller};
  }
  const TraceId trace = caller ? caller->trace : TraceId{IdFrom(gtrid, 1), IdFrom(gtrid, 2)};
  return TransactionTrace{.context = {trace, IdFrom(gtrid, 3), /*sampled=*/true},
                          .parent = caller ? caller->span : 0,
                          .recorded = true};
}

std::string TraceIdOf(const std::optional<TransactionTrace>& trace) {
  return trace ? ToHex(trace->context.trace) : "";
}

SpanId ChildSpanId(SpanId above, uint64_t number) {
  return std::max<SpanId>(Mixed(above + (number + 1) * 0x9E3779B97F4A7C15ull), 1);
}

}  // namespace assent::coordinator
