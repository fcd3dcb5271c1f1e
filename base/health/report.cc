#include "base/health/report.h"

#include <nlohmann/json.hpp>

namespace assent::health {

std::string StateName(State state) {
  switch (state) {
    case State::kOk:
      return "ok";
    case State::kWarning:
      return "warning";
    case State::kProblem:
      return "problem";
    case State::kUnknown:
      break;
  }
  return "unknown";
}

std::string ToJson(const Report& report) {
  using Json = nlohmann::ordered_json;
  Json object = {{"state", StateName(report.state())}, {"counts_known", report.counts_known}};
  Json& findings = object["findings"] = Json::array();
  for (const Finding& finding : report.findings) {
    findings.push_back({{"code", finding.kind.code},
                        {"state", StateName(finding.kind.state)},
                        {"subject", finding.subject},
                        {"message", finding.message},
                        {"remedy", finding.remedy},
                        {"age_ms", finding.age_ms},
                        {"groups", finding.groups}});
  }
  return object.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace assent::health
