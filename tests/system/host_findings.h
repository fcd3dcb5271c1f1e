// Health findings that depend on the test host, such as a disk that is over 90% full.
#pragma once

#include <algorithm>

#include <nlohmann/json.hpp>

namespace assent::system_tests {

// `report` is the JSON of `assentctl doctor`.
inline bool HasOnlyHostFindings(const nlohmann::json& report) {
  return report.contains("health") && report.at("problems") == 0 &&
         std::ranges::all_of(report.at("health").at("findings"), [](const nlohmann::json& finding) {
           return finding.at("code") == "node_advice";
         });
}

}  // namespace assent::system_tests
