#include "adapters/common/own_vote_evidence.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include "adapters/common/app_held.h"
#include "adapters/common/gtid_text.h"
#include "adapters/common/promotion.h"
#include "base/concat.h"

namespace assent::adapters {
namespace {

constexpr std::string_view kGtidKey = " gtid=";

// The text between `key` and the next space. Empty if the key is missing.
std::string_view ValueOf(std::string_view evidence, std::string_view key) {
  const size_t at = evidence.find(key);
  if (at == std::string_view::npos) return {};
  evidence.remove_prefix(at + key.size());
  return evidence.substr(0, evidence.find(' '));
}

// The GTID follows the server, and precedes the session and the holder. An empty one is omitted.
std::string WithOnlyGtid(std::string evidence, std::string_view gtid) {
  if (const size_t at = evidence.find(kGtidKey); at != std::string::npos) {
    evidence.erase(at, kGtidKey.size() + ValueOf(evidence, kGtidKey).size());
  }
  if (gtid.empty()) return evidence;
  const Holder holder = TakeHolder(&evidence);
  evidence.insert(std::min(evidence.rfind(" conn="), evidence.size()), Concat({kGtidKey, gtid}));
  return WithHolder(std::move(evidence), holder);
}

// A local name belongs to one branch.
std::string WithoutLocalName(std::string evidence) {
  TakeLocalName(&evidence);
  return evidence;
}

std::optional<uint32_t> ParseNumber(std::string_view text, int base) {
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace

// Each transaction has its own xid. A zero before the timeline claims that a standby has the vote,
// which a session can't confirm: removing the standby from the configuration also ends its wait.
std::string LaterPostgresEvidence(const std::string& evidence) {
  constexpr std::string_view kXid = "xid=";
  constexpr std::string_view kReplicated = " tli=0";
  const size_t end = evidence.find(' ');
  if (!evidence.starts_with(kXid) || end == std::string::npos) return "";
  std::string later = std::string(kXid) + "{}" + evidence.substr(end);
  const size_t mark = later.find(kReplicated);
  if (mark != std::string::npos) later.erase(mark + kReplicated.size() - 1, 1);
  return later;
}

// Keeps the GTID's domain and server. Its number is that of an earlier branch.
std::string LaterMariadbEvidence(const std::string& evidence) {
  const std::string_view gtid = ValueOf(evidence, kGtidKey);
  return WithOnlyGtid(WithoutLocalName(evidence), gtid.substr(0, gtid.rfind('-') + 1));
}

std::string LaterMysqlEvidence(const std::string& evidence) {
  return WithOnlyGtid(WithoutLocalName(evidence), "");
}

// The token is an LSN such as "0/3000160". The timeline does not change within a run.
std::optional<std::string> ReadPostgresPosition(std::string_view token, std::string* evidence) {
  const size_t slash = token.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto high = ParseNumber(token.substr(0, slash), 16);
  const auto low = ParseNumber(token.substr(slash + 1), 16);
  const auto timeline = ParseNumber(ValueOf(*evidence, " tli="), 10);
  if (!high || !low || !timeline) return std::nullopt;
  return std::to_string(*timeline) + ":" + std::to_string(uint64_t{*high} << 32U | *low);
}

std::optional<std::string> TakePositionBeforePrepare(std::string* evidence) {
  const size_t end = std::min(evidence->find(' '), evidence->size());
  const size_t plus = evidence->find('+');
  if (!evidence->starts_with("xid=") || plus >= end) return std::nullopt;
  const std::string token = evidence->substr(plus + 1, end - plus - 1);
  evidence->erase(plus, end - plus);
  std::optional<std::string> position = ReadPostgresPosition(token, evidence);
  if (position) std::ranges::replace(*position, ':', kBeforePrepare);
  return position;
}

std::optional<std::string> ReadMariadbPosition(std::string_view token, std::string* evidence) {
  constexpr size_t kGtidBytesMax = 42;
  if (!token.starts_with(kGtidTokenPrefix)) return std::nullopt;
  std::string gtid = LastOf("", token.substr(kGtidTokenPrefix.size()));
  if (gtid.size() > kGtidBytesMax || gtid.find_first_not_of("0123456789-") != std::string::npos) {
    return std::nullopt;
  }
  if (!gtid.empty()) *evidence = WithOnlyGtid(*evidence, gtid);
  return gtid;
}

// The evidence names the server, so its GTID is only the number.
std::optional<std::string> ReadMysqlPosition(std::string_view token, std::string* evidence) {
  constexpr size_t kUuidBytes = 36;
  const std::string_view uuid = ValueOf(*evidence, "uuid=");
  if (!token.starts_with(kGtidTokenPrefix) || uuid.size() != kUuidBytes) return std::nullopt;
  std::string gtid = LastOf(uuid, token.substr(kGtidTokenPrefix.size()));
  if (!gtid.empty()) *evidence = WithOnlyGtid(*evidence, gtid.substr(kUuidBytes + 1));
  return gtid;
}

}  // namespace assent::adapters
