#include "adapters/postgres/sql/evidence.h"

#include <charconv>
#include <string_view>

namespace assent::adapters::postgres {
namespace {

constexpr uint32_t kSubstituteBit = 1U << 31U;

// Removes "<key><digits>" from the front of `text`, and returns the digits.
std::optional<std::string_view> TakeNumber(std::string_view& text, std::string_view key) {
  if (!text.starts_with(key)) return std::nullopt;
  text.remove_prefix(key.size());
  size_t digits = 0;
  while (digits < text.size() && text[digits] >= '0' && text[digits] <= '9') ++digits;
  if (digits == 0) return std::nullopt;
  std::string_view number = text.substr(0, digits);
  text.remove_prefix(digits);
  return number;
}

// False if it does not fit.
template <typename Number>
bool ReadNumber(std::string_view digits, Number& number) {
  return std::from_chars(digits.data(), digits.data() + digits.size(), number).ec == std::errc{};
}

}  // namespace

std::string ToString(const ServerIdentity& identity) {
  return "sys=" + identity.system + " db=" + identity.database;
}

std::string ToString(const XidEvidence& evidence) {
  return WithHolder("xid=" + std::to_string(evidence.xid) + " " + ToString(evidence.identity) +
                        " tli=" + (evidence.replicated ? "0" : "") +
                        std::to_string(evidence.timeline),
                    evidence.holder);
}

std::optional<XidEvidence> ParseEvidence(const std::string& whole) {
  std::string unmarked = whole;
  const Holder holder = TakeHolder(&unmarked);
  std::string_view text = unmarked;
  auto xid = TakeNumber(text, "xid=");
  auto system = TakeNumber(text, " sys=");
  auto database = TakeNumber(text, " db=");
  auto timeline = TakeNumber(text, " tli=");
  if (!xid || !system || !database || !timeline || !text.empty()) return std::nullopt;
  XidEvidence evidence{
      .identity = {.system = std::string(*system), .database = std::string(*database)},
      .replicated = timeline->size() > 1 && timeline->starts_with('0'),
      .holder = holder};
  if (!ReadNumber(*xid, evidence.xid) || !ReadNumber(*timeline, evidence.timeline)) {
    return std::nullopt;
  }
  return evidence;
}

uint32_t SubstituteTimeline(std::string_view start_time) {
  uint32_t hash = 2'166'136'261U;  // FNV-1a: all agents must compute the same.
  for (const char c : start_time) hash = (hash ^ static_cast<unsigned char>(c)) * 16'777'619U;
  return hash << 1U | kSubstituteBit;
}

bool IsSubstituteTimeline(uint32_t timeline) { return timeline >= kSubstituteBit; }

bool SurelyReached(const XidEvidence& evidence, uint32_t timeline) {
  return evidence.timeline == timeline ||
         (evidence.replicated && evidence.timeline + 1 == timeline);
}

uint64_t WidenXid(uint32_t xid, uint64_t next_xid) {
  // The difference modulo 2^32, read as a signed number, is correct across wraparound.
  return next_xid + static_cast<int32_t>(xid - static_cast<uint32_t>(next_xid));
}

}  // namespace assent::adapters::postgres
