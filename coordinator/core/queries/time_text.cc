#include "coordinator/core/queries/time_text.h"

#include <chrono>
#include <limits>

namespace assent::coordinator {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kMicrosPerSecond = 1'000'000;

// Consumes a text from the left and adds up its parts. Errors surface in Finish.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  bool Take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  void Require(bool condition) { valid_ = valid_ && condition; }
  int64_t Sign() { return !Take("+") && Take("-") ? -1 : 1; }
  // Ten digits at most, which keeps all arithmetic here within 64 bits.
  int64_t Number() {
    Require(AtDigit());
    int64_t number = 0;
    for (int i = 0; i < 10 && AtDigit(); ++i) number = 10 * number + Digit();
    return number;
  }
  void AddDays(int64_t days) { days_ += days; }
  // Reads "[:MM[:SS[.ffffff]]]", which follows `hours`.
  void AddClock(int64_t sign, int64_t hours) {
    int64_t seconds = 3'600 * hours;
    if (Take(":")) seconds += 60 * Number();
    if (Take(":")) seconds += Number();
    days_ += sign * (seconds / kSecondsPerDay);
    micros_ += sign * (seconds % kSecondsPerDay) * kMicrosPerSecond;
    if (!Take(".")) return;
    for (int64_t unit = kMicrosPerSecond / 10; unit > 0 && AtDigit(); unit /= 10) {
      micros_ += sign * unit * Digit();
    }
  }
  bool At(char c) const { return rest_.starts_with(c); }

  std::optional<TimeKey> Finish() const {
    if (!valid_ || !rest_.empty()) return std::nullopt;
    constexpr int64_t kDay = kSecondsPerDay * kMicrosPerSecond;
    const int64_t within = (micros_ % kDay + kDay) % kDay;
    return TimeKey{days_ + (micros_ - within) / kDay, within};
  }

 private:
  bool AtDigit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }
  int64_t Digit() {
    const int64_t digit = rest_[0] - '0';
    rest_.remove_prefix(1);
    return digit;
  }

  std::string_view rest_;
  bool valid_ = true;
  int64_t days_ = 0;
  int64_t micros_ = 0;
};

std::optional<TimeKey> ParseInfiniteTime(std::string_view text) {
  if (text == "infinity") return TimeKey{std::numeric_limits<int64_t>::max(), 0};
  if (text == "-infinity") return TimeKey{std::numeric_limits<int64_t>::min(), 0};
  return std::nullopt;
}

// std::chrono::year ends at 32767; the calendar repeats every 400 years.
int64_t CivilDay(int64_t year, int64_t month, int64_t day) {
  const std::chrono::sys_days first =
      std::chrono::year(static_cast<int>(year % 400)) / static_cast<int>(month) / 1;
  return year / 400 * 146'097 + first.time_since_epoch().count() + day;
}

std::optional<TimeKey> ParseTimestamp(std::string_view text, bool has_offset) {
  if (const auto infinite = ParseInfiniteTime(text)) return infinite;
  const bool bc = text.ends_with(" BC");
  TimeScanner scanner(text.substr(0, text.size() - (bc ? 3 : 0)));
  scanner.Require(text.find('-') >= 4);  // The year comes first.
  const int64_t year = bc ? 1 - scanner.Number() : scanner.Number();
  scanner.Require(scanner.Take("-"));
  const int64_t month = scanner.Number();
  scanner.Require(scanner.Take("-"));
  const int64_t day = scanner.Number();
  if (month > 12 || day > 31 || (has_offset && month == 0)) return std::nullopt;
  if (scanner.Take(" ")) scanner.AddClock(1, scanner.Number());
  if (has_offset) {
    const int64_t sign = scanner.Sign();
    scanner.AddClock(-sign, scanner.Number());
    scanner.AddDays(CivilDay(year, month, day));
  } else {
    // Leaves room for dates that are in no calendar, such as 2026-00-00.
    scanner.AddDays((year * 13 + month) * 32 + day);
  }
  return scanner.Finish();
}

}  // namespace

std::optional<TimeKey> ParseLocalTime(std::string_view text) { return ParseTimestamp(text, false); }

std::optional<TimeKey> ParseInstant(std::string_view text) { return ParseTimestamp(text, true); }

std::optional<TimeKey> ParseInterval(std::string_view text) {
  if (const auto infinite = ParseInfiniteTime(text)) return infinite;
  TimeScanner scanner(text);
  do {
    const int64_t sign = scanner.Sign();
    const int64_t count = scanner.Number();
    if (scanner.At(':')) {
      scanner.AddClock(sign, count);
      break;
    }
    const int64_t days = scanner.Take(" year") ? 360 : scanner.Take(" mon") ? 30 : 1;
    scanner.Require(days > 1 || scanner.Take(" day"));
    scanner.Take("s");
    scanner.AddDays(sign * count * days);
  } while (scanner.Take(" "));
  return scanner.Finish();
}

}  // namespace assent::coordinator
