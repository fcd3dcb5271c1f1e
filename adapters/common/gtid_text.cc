#include "adapters/common/gtid_text.h"

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "adapters/common/text.h"

namespace assent::adapters {

std::vector<std::string_view> SplitGtids(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const size_t end = std::min(text.find(separator), text.size());
    std::string_view part = text.substr(0, end);
    while (!part.empty() && std::isspace(static_cast<unsigned char>(part.front())) != 0) {
      part.remove_prefix(1);
    }
    parts.push_back(part);
    if (end == text.size()) return parts;
    text.remove_prefix(end + 1);
  }
}

bool IsGtidInterval(std::string_view text) {
  return !text.empty() && std::isdigit(static_cast<unsigned char>(text.front())) != 0;
}

std::string LastOf(std::string_view self, std::string_view executed) {
  // With several MariaDB domains, the branch's domain is unknown.
  if (self.empty()) return std::string(SplitGtids(executed, ',').size() == 1 ? executed : "");
  for (std::string_view of_server : SplitGtids(executed, ',')) {
    const std::vector<std::string_view> parts = SplitGtids(of_server, ':');
    if (parts.front() != self) continue;
    uint64_t last = 0;
    for (size_t i = 1; i < parts.size() && IsGtidInterval(parts[i]); ++i) {  // Up to the first tag.
      last = ToUnsigned(parts[i].substr(parts[i].find('-') + 1));
    }
    if (last > 0) return std::string(self) + ":" + std::to_string(last);
  }
  return "";
}

}  // namespace assent::adapters
