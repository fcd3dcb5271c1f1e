#include "base/types/self_check.h"

namespace assent::checkup {
namespace {

constexpr int64_t kMegabyte = 1'000'000;
constexpr int64_t kDay = 86'400;

Check OfDisk(const SelfFacts& facts) {
  const int64_t percent = facts.disk_free_bytes * 100 / facts.disk_bytes;
  Check check{.name = "disk",
              .found = std::to_string(facts.disk_free_bytes / kMegabyte) + " MB (" +
                       std::to_string(percent) + "%) free in " + facts.data_dir};
  if (facts.disk_free_bytes < facts.disk_needed_bytes) {
    check.level = Level::kProblem;
  } else if (percent < 10) {
    check.level = Level::kAdvice;
  } else {
    return check;
  }
  check.remedy = "free disk space: " + facts.without_room;
  return check;
}

Check OfCertificate(const std::string& name, int64_t end, int64_t now) {
  constexpr int64_t kSoon = 30 * kDay;  // As `assentctl certs show` counts.
  const int64_t left = end - now;
  Check check{.name = "certificate: " + name, .found = "expired"};
  if (left > 0) check.found = "expires in " + std::to_string(left / kDay) + " days";
  if (left >= kSoon) return check;
  check.level = Level::kProblem;
  check.remedy =
      "renew the certificate in place (`assentctl certs`, with --force); running programs reload "
      "it automatically";
  return check;
}

}  // namespace

std::vector<Check> CheckSelf(const SelfFacts& facts) {
  std::vector<Check> checks;
  if (facts.disk_bytes > 0) checks.push_back(OfDisk(facts));
  for (const auto& [name, end] : facts.certificate_ends) {
    checks.push_back(OfCertificate(name, end, facts.now));
  }
  return checks;
}

std::string FirstProblem(const std::vector<Check>& checks) {
  for (const Check& check : checks) {
    if (check.level == Level::kProblem) return check.name + ": " + check.found;
  }
  return "";
}

}  // namespace assent::checkup
