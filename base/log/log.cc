#include "base/log/log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <chrono>

#include "base/log/log_format.h"
#include "base/log/log_line.h"

namespace assent {
namespace {

std::atomic<int> g_level{static_cast<int>(LogLevel::kInfo)};

std::atomic<LogFormat> g_format{LogFormat::kText};

std::shared_ptr<spdlog::logger> MakeLogger(const char* pattern) {
  auto made =
      std::make_shared<spdlog::logger>("assent", std::make_shared<spdlog::sinks::stderr_sink_mt>());
  made->set_level(spdlog::level::debug);
  made->flush_on(spdlog::level::debug);
  made->set_pattern(pattern, spdlog::pattern_time_type::utc);
  return made;
}

spdlog::logger& TextLogger() {
  static const auto logger = MakeLogger("%Y-%m-%dT%H:%M:%S.%fZ %L %v");
  return *logger;
}

spdlog::logger& JsonLogger() {
  static const auto logger = MakeLogger("%v");
  return *logger;
}

spdlog::level::level_enum SpdlogLevel(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

}  // namespace

bool LogEnabled(LogLevel level) {
  return static_cast<int>(level) >= g_level.load(std::memory_order_relaxed);
}

void SetLogFormat(LogFormat format) { g_format = format; }

void SetLogLevel(LogLevel level) { g_level = static_cast<int>(level); }

bool ParseLogLevel(std::string_view text, LogLevel* level) {
  if (text == "debug")
    *level = LogLevel::kDebug;
  else if (text == "info")
    *level = LogLevel::kInfo;
  else if (text == "warning")
    *level = LogLevel::kWarning;
  else if (text == "error")
    *level = LogLevel::kError;
  else
    return false;
  return true;
}

void Log(LogLevel level, std::string_view event, std::initializer_list<LogField> fields) {
  if (!LogEnabled(level)) return;
  const bool json = g_format.load(std::memory_order_relaxed) == LogFormat::kJson;
  const std::string line = json
                               ? JsonLogLine(std::chrono::system_clock::now(), level, event, fields)
                               : TextLogLine(event, fields);
  spdlog::logger& logger = json ? JsonLogger() : TextLogger();
  logger.log(SpdlogLevel(level), spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace assent
