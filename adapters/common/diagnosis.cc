#include "adapters/common/diagnosis.h"

#include <algorithm>
#include <string>
#include <utility>

#include "adapters/common/remedy.h"

namespace assent::adapters {
namespace {

using checkup::Check;
using checkup::Level;
using std::chrono::milliseconds;

std::string Seconds(milliseconds time) {
  const std::string tenths = std::to_string(std::abs(time.count()) / 100);
  return (tenths.size() < 2 ? "0" : tenths.substr(0, tenths.size() - 1)) + "." + tenths.back() +
         " s";
}

Check OfRefusedLogin(const Status& why) {
  Check check{.level = Level::kProblem, .name = "login", .found = why.message()};
  if (why.code() == Code::kPermissionDenied) {
    check.remedy =
        "give the agent the user and password that the database knows; a new password_file is read "
        "when the agent is reloaded";
  } else if (why.code() == Code::kFailedPrecondition) {
    check.remedy = "mend this resource in the agent's configuration, and restart the agent";
  } else {
    check.remedy =
        "see that the database runs, and that the agent's machine reaches it at the host and port "
        "of the resource";
  }
  return check;
}

Check OfFinding(const Finding& finding) {
  return {.level = finding.fatal || finding.urgent ? Level::kProblem : Level::kAdvice,
          .name = finding.name,
          .found = finding.value,
          .remedy = JoinRemedy({finding.remedy, finding.sql})};
}

Check OfRoom(const Examination& examined) {
  const uint64_t most = examined.report.prepared_max;
  const std::string now = std::to_string(examined.prepared_now);
  Check check{.name = "room for prepared branches",
              .found = most == 0 ? now + " in use, no limit"
                                 : now + " of " + std::to_string(most) + " in use"};
  for (const Finding& finding : examined.report.findings) {
    if (most != 0 || finding.name != "max_prepared_transactions") continue;
    check.level = Level::kAdvice;  // The finding itself counts as the problem.
    check.found = "none";
    check.remedy = "raise max_prepared_transactions";
  }
  // Agents keep the last tenth free.
  if (most == 0 || examined.prepared_now < most - most / 10) return check;
  check.level = Level::kProblem;
  check.remedy =
      "end what `assentctl in-doubt list` and `assentctl orphans` show, and raise "
      "max_prepared_transactions if that is not enough";
  return check;
}

Check OfTrial(const Trial& trial) {
  Check check{.level = Level::kProblem, .name = "trial branch", .found = trial.detail};
  switch (trial.reached) {
    case Trial::Step::kNothing:
      check.level = Level::kAdvice;
      check.found = "not tried";
      check.remedy = "mend the problems above first";
      break;
    case Trial::Step::kBegun:
      check.found = "can't be prepared: " + trial.detail;
      check.remedy = "until this is mended, every transaction that writes here is rolled back";
      break;
    case Trial::Step::kPrepared:
      check.found = "was prepared, and then no new session could be had: " + trial.detail;
      check.remedy = "see that the agent's user may have more connections";
      break;
    case Trial::Step::kReconnected:
      check.found = "was prepared, and a new session does not find it: " + trial.detail;
      check.remedy =
          "give the address of one server, not of a proxy or balancer that leads to several";
      break;
    case Trial::Step::kFound:
      check.found = "was prepared, and can't be rolled back from a new session: " + trial.detail;
      check.remedy =
          "see that the agent's user may end prepared branches; the agent rolls this one back once "
          "it can";
      break;
    case Trial::Step::kRolledBack:
      check.level = Level::kOk;
      check.found = "prepared, found by a new session and rolled back in " +
                    std::to_string(trial.took.count()) + " ms";
      break;
  }
  return check;
}

}  // namespace

Result<Examination> ResourceManager::Examine() {
  return Status(Code::kUnimplemented, "this kind of database can't be examined");
}

Result<Check> ResourceManager::MakeTables() {
  return Check{.name = "witness",
               .found = "no table is needed: this database remembers how branches ended"};
}

bool IsFit(const ProbeReport& report) {
  return std::none_of(report.findings.begin(), report.findings.end(),
                      [](const Finding& finding) { return finding.fatal; });
}

std::vector<Check> Diagnose(const Result<Examination>& examined) {
  if (!examined.ok()) return {OfRefusedLogin(examined.status())};
  std::vector<Check> checks = {{.name = "login", .found = "works"}};
  for (Level level : {Level::kProblem, Level::kAdvice}) {
    for (const Finding& finding : examined->report.findings) {
      if (Check check = OfFinding(finding); check.level == level) {
        checks.push_back(std::move(check));
      }
    }
  }
  if (checks.size() == 1) {
    checks.push_back({.name = "rights and settings", .found = "fit for prepared branches"});
  }
  // Without access to the database the remaining checks were not made.
  if (checks[1].name == "database") return checks;
  checks.push_back(OfRoom(*examined));
  checks.push_back(DiagnoseClock(examined->clock_ahead, "the agent's"));
  checks.push_back(OfTrial(examined->trial));
  return checks;
}

Check DiagnoseClock(milliseconds ahead, const std::string& whose) {
  constexpr milliseconds kNoticeable{2'000};
  Check check{.name = "clock", .found = "agrees with " + whose};
  if (std::chrono::abs(ahead) < milliseconds(100)) return check;
  check.found = Seconds(ahead) + (ahead.count() > 0 ? " ahead of " : " behind ") + whose;
  if (std::chrono::abs(ahead) < kNoticeable) return check;
  check.level = Level::kAdvice;
  check.remedy =
      "have both machines set their clocks by NTP: transactions don't depend on it, but logs can't "
      "be compared, and certificates seem to have ended or not to have begun";
  return check;
}

milliseconds ClockAhead(milliseconds server, std::chrono::system_clock::time_point before,
                        std::chrono::system_clock::time_point after) {
  using std::chrono::duration_cast;
  const milliseconds asked = duration_cast<milliseconds>(before.time_since_epoch());
  const milliseconds answered = duration_cast<milliseconds>(after.time_since_epoch());
  if (server < asked) return server - asked;
  return server > answered ? server - answered : milliseconds(0);
}

}  // namespace assent::adapters
