#include "participant-agent/server/database/guard_keeper.h"

#include <chrono>
#include <utility>
#include <vector>

namespace assent::agent {

namespace {

// Each guard skips the renewals that its database does not need.
constexpr std::chrono::milliseconds kGuardRenewal{20};
constexpr std::chrono::milliseconds kGuardRetry{200};
// Coordinators repeat their request every second while they have serializable transactions.
constexpr std::chrono::seconds kGuardKeptFor{4};

Status InstallIfMissing(adapters::OrderGuard& guard) {
  const Result<bool> installed = guard.IsInstalled();
  return !installed.ok() || *installed ? installed.status() : guard.Install();
}

}  // namespace

std::optional<checkup::Check> CheckOrderGuard(adapters::ResourceManager& manager, bool install) {
  const auto guard = manager.OpenOrderGuard();
  Status status = guard.status();
  if (status.code() == Code::kUnimplemented) return std::nullopt;
  if (status.ok() && install) status = InstallIfMissing(**guard);
  const Result<bool> installed = status.ok() ? (*guard)->IsInstalled() : Result<bool>(status);
  if (!installed.ok()) {
    return checkup::Check{checkup::Level::kAdvice, "serializable",
                          "transactions of this level are refused", installed.status().message()};
  }
  if (const Status recovered = *installed ? (*guard)->CheckRecovered() : Ok(); !recovered.ok()) {
    return checkup::Check{checkup::Level::kProblem, "serializable",
                          "transactions of this level are refused", recovered.message()};
  }
  return checkup::Check{
      .name = "serializable",
      .found = *installed
                   ? "the commit order table exists, and the agent can use it"
                   : "not set up; the first use or `assentctl resource init` creates its table"};
}

Status GuardKeeper::Renew() {
  if (guard_ == nullptr) {
    auto opened = manager_.OpenOrderGuard();
    if (!opened.ok()) return opened.status();
    if (Status installed = InstallIfMissing(**opened); !installed.ok()) return installed;
    guard_ = *std::move(opened);
  }
  Status status = guard_->Renew();
  if (!status.ok()) guard_.reset();
  return status;
}

void GuardKeeper::Run() {
  MonotonicTime wanted_until{};
  MonotonicTime renew_at{};
  Status status;
  for (bool idle = true;;) {
    const std::vector<Request> requests = idle ? requests_.Drain() : requests_.DrainUntil(renew_at);
    if (requests_.closed()) break;
    const MonotonicTime now = SystemClock().Now();
    if (!requests.empty()) wanted_until = now + kGuardKeptFor;
    idle = now >= wanted_until;
    if (idle) {
      guard_.reset();
    } else if (now >= renew_at) {
      status = Renew();
      renew_at = SystemClock().Now() + (status.ok() ? kGuardRenewal : kGuardRetry);
    }
    for (const Request& request : requests) {
      ExaminationDone done{.from = request.from, .answer = {.request = request.id}};
      const bool transient = status.code() == Code::kUnavailable;
      if (!status.ok())
        done.answer.checks = {{transient ? checkup::Level::kAdvice : checkup::Level::kProblem,
                               "serializable", status.message()}};
      driver_.Post(std::move(done));
    }
  }
  guard_.reset();
}

}  // namespace assent::agent
