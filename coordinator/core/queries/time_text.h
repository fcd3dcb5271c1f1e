// Parses dates, times and intervals, as the databases print them, for comparison. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace assent::coordinator {

// A day and a microsecond within it. Only results of the same function are comparable.
using TimeKey = std::pair<int64_t, int64_t>;

// "2026-03-01", "2026-03-01 20:00:00.5", "0044-03-15 BC", "0000-00-00", "-infinity".
std::optional<TimeKey> ParseLocalTime(std::string_view text);
// "2026-03-01 20:00:00+05:30", "infinity".
std::optional<TimeKey> ParseInstant(std::string_view text);
// "-120:00:00", "1 year 2 mons -3 days +04:05:06.7". A month counts as 30 days, as in PostgreSQL.
std::optional<TimeKey> ParseInterval(std::string_view text);

}  // namespace assent::coordinator
