#include "base/types/self_check.h"

#include <algorithm>
#include <utility>

namespace assent::checkup {
namespace {

constexpr int64_t kMegabyte = 1'000'000;
constexpr int64_t kDay = 86'400;
constexpr int64_t kSoon = kCertificateNoticeSeconds;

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

// A connection keeps its certificate after the caller's files were renewed, so an older one counts
// only shortly before the end. A short validity implies automatic renewal.
bool IsDue(const CallerCertificate& one, int64_t now) {
  const int64_t validity = one.valid_to - one.valid_from;
  if (validity < 7 * kDay || now >= one.valid_to) return false;
  return one.valid_to - one.connected < std::min(kSoon, validity / 5) ||
         one.valid_to - now < std::min(kSoon, validity / 50);
}

void AddCallers(const SelfFacts& facts, std::vector<Check>* checks) {
  std::map<std::string, std::pair<int64_t, bool>> latest;  // The end, and whether it is due.
  for (const CallerCertificate& one : facts.callers) {
    auto& known = latest[one.caller];
    known = std::max(known, std::pair(one.valid_to, IsDue(one, facts.now)));
  }
  for (const auto& [caller, certificate] : latest) {
    if (!certificate.second) continue;
    Check check = OfCertificate("caller " + caller, certificate.first, facts.now);
    check.level = Level::kAdvice;
    check.remedy = "renew it on the caller's host; this clears when the caller next connects";
    checks->push_back(std::move(check));
  }
}

}  // namespace

std::vector<Check> CheckSelf(const SelfFacts& facts) {
  std::vector<Check> checks;
  if (facts.disk_bytes > 0) checks.push_back(OfDisk(facts));
  for (const auto& [name, end] : facts.certificate_ends) {
    checks.push_back(OfCertificate(name, end, facts.now));
  }
  AddCallers(facts, &checks);
  return checks;
}

std::string FirstProblem(const std::vector<Check>& checks) {
  for (const Check& check : checks) {
    if (check.level == Level::kProblem) return check.name + ": " + check.found;
  }
  return "";
}

}  // namespace assent::checkup
