// The current time in the format of BackupHeader::taken. Such texts sort by time.
#pragma once

#include <ctime>
#include <string>

namespace assent {

inline std::string BackupTimeNow() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  gmtime_r(&now, &utc);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
  return text;
}

}  // namespace assent
