// How a log line is written: as text for people, or as a JSON object for programs that collect
// logs. Pure; log.h is what everybody calls.
#pragma once

#include <chrono>
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/log/log.h"

namespace assent {

// The id of the trace that a line's transaction belongs to. Text lines leave it out.
inline constexpr std::string_view kTraceIdField = "trace_id";

// "event key=value key=value", without the time and level that stand before it.
std::string TextLogLine(std::string_view event, std::initializer_list<LogField> fields);

// {"time":"2026-01-31T09:00:00.123456Z","level":"info","message":event,"gtrid":...,"trace_id":...,
// "fields":{key:value}}. `gtrid` is there if a field has it, be it in a gid; `trace_id` and
// `fields` if there are any. Values are strings. One whose bytes are no UTF-8 has \xff in their
// place, as in text.
std::string JsonLogLine(std::chrono::system_clock::time_point time, LogLevel level,
                        std::string_view event, std::initializer_list<LogField> fields);

}  // namespace assent
