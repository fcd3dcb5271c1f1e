#include "txlog/etcd/core/trouble.h"

#include <optional>
#include <tuple>

namespace assent::txlog::etcd {
namespace {

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

using Version = std::tuple<int, int, int>;

// Parses a version such as "3.5.9", ignoring any suffix.
std::optional<Version> ParseVersion(std::string_view text) {
  int numbers[3] = {};
  size_t at = 0;
  for (int& number : numbers) {
    if (at == text.size() || !IsDigit(text[at])) return std::nullopt;
    for (; at < text.size() && IsDigit(text[at]); ++at) number = number * 10 + (text[at] - '0');
    if (at < text.size() && text[at] == '.') ++at;
  }
  return Version(numbers[0], numbers[1], numbers[2]);
}

}  // namespace

std::string Explain(std::string_view alarm) {
  const std::string raised =
      "etcd has raised the alarm " + std::string(alarm) + ", so no decision can be logged: ";
  if (alarm == kNoSpaceAlarm) {
    return raised +
           "compact and defragment etcd or raise its --quota-backend-bytes, then run etcdctl alarm "
           "disarm";
  }
  if (alarm == kCorruptAlarm) {
    return raised +
           "its members hold different data. Find the member that differs (etcdctl endpoint hashkv "
           "--cluster), remove it and add it again with an empty directory, then run etcdctl alarm "
           "disarm";
  }
  return raised + "see the etcd documentation for this alarm, then run etcdctl alarm disarm";
}

std::string AlarmOf(const Outcome& outcome) {
  const auto* no = std::get_if<NotDone>(&outcome);
  if (no == nullptr) return "";
  if (no->why == NotDone::Why::kNoSpace) return kNoSpaceAlarm;
  return no->why == NotDone::Why::kCorrupt ? kCorruptAlarm : "";
}

std::string DescribeError(const Outcome& outcome) {
  if (const auto* none = std::get_if<NoAnswer>(&outcome)) return none->message;
  const auto* no = std::get_if<NotDone>(&outcome);
  if (no == nullptr) return "";
  if (const std::string alarm = AlarmOf(outcome); !alarm.empty()) {
    return no->message + "; " + Explain(alarm);
  }
  if (no->why != NotDone::Why::kNotAllowed) return no->message;
  return no->message +
         "; etcd_user and etcd_password_file, or the certificate's name, must identify a user with "
         "read and write permission on etcd_prefix";
}

HealthProblem HealthProblemOf(const std::string& what, const Outcome& outcome) {
  return {what + ": " + DescribeError(outcome), AlarmOf(outcome)};
}

// From etcd's changelogs: 3.5.3 fixes etcd issue 13766; 3.4.20 (14254) and 3.5.7 (14884) accept
// requests that add no data when the quota is exhausted.
std::string FaultsOf(std::string_view version) {
  const std::optional<Version> parsed = ParseVersion(version);
  if (!parsed) return "";
  const auto within = [&](const Version& from, const Version& to) {
    return from <= *parsed && *parsed <= to;
  };
  const std::string update = "; upgrade to 3.4.42, 3.5.32, 3.6.12 or a later patch release";
  if (within({3, 5, 0}, {3, 5, 2})) {
    return "etcd " + std::string(version) +
           " members can become inconsistent if one is killed under load" + update;
  }
  if (*parsed <= Version(3, 4, 19) || within({3, 5, 0}, {3, 5, 6})) {
    return "etcd " + std::string(version) +
           " rejects reads and deletes once its quota is exceeded" + update;
  }
  return "";
}

}  // namespace assent::txlog::etcd
