#include "outbox/relay/upkeep.h"

#include <algorithm>
#include <chrono>

#include "base/log/log.h"

namespace assent::outbox {
namespace {

constexpr Duration kSurveyInterval = std::chrono::seconds(5);
constexpr Duration kPruneInterval = std::chrono::minutes(1);
constexpr Duration kPruneTimeMax = Milliseconds(500);
constexpr Milliseconds kOverdueAge = std::chrono::minutes(1);

}  // namespace

std::string Upkeep::TendOutbox(MonotonicTime now) {
  const std::string unregistered = Register();
  if (now >= survey_at_) {
    backlog_problem_ = Survey();
    survey_at_ = now + kSurveyInterval;
  }
  if (now >= prune_outbox_at_) {
    outbox_problem_ =
        PruneBatches(&prune_outbox_at_, [](Store& store) { return store.PruneOutbox(); });
  }
  if (!backlog_problem_.empty()) return backlog_problem_;
  return unregistered.empty() ? outbox_problem_ : unregistered;
}

std::string Upkeep::TendInbox(MonotonicTime now) {
  if (now >= prune_inbox_at_) {
    inbox_problem_ = PruneBatches(
        &prune_inbox_at_, [this](Store& store) { return store.PruneInbox(inbox_retention_); });
  }
  return inbox_problem_;
}

template <typename Prune>
std::string Upkeep::PruneBatches(MonotonicTime* at, const Prune& prune) {
  const MonotonicTime began = std::chrono::steady_clock::now();
  Result<bool> more = true;
  while (more.ok() && *more && std::chrono::steady_clock::now() - began < kPruneTimeMax) {
    more = store_.WithRetry(prune);
  }
  *at = began + (!more.ok() ? kSurveyInterval : *more ? Duration() : kPruneInterval);
  return more.ok() ? "" : "old rows can't be deleted: " + more.status().message();
}

std::string Upkeep::Register() {
  if (registered_) return "";
  const std::string failure = "new destinations are not registered yet: ";
  if (const std::string why = leaders_.WhyUnready(); !why.empty()) return failure + why;
  for (const auto& delivery : deliveries_) {
    const Status status =
        store_.WithRetry([&](Store& store) { return store.Register(delivery->registration()); });
    if (!status.ok()) return failure + status.message();
  }
  registered_ = true;
  SurveySoon();
  LogInfo("outbox_ready", {{"resource", resource_}});
  return "";
}

std::string Upkeep::Survey() {
  const auto backlogs = store_.WithRetry([](Store& store) { return store.Survey(); });
  std::string outdated;
  for (const auto& delivery : deliveries_) {
    DestinationMetrics& metrics = delivery->metrics();
    metrics.up.Set(0);
    if (!backlogs.ok()) continue;
    const auto own =
        std::ranges::find(*backlogs, delivery->registration().name, &Backlog::destination);
    metrics.drained = own == backlogs->end() || own->messages == 0;
    if (own == backlogs->end()) {
      registered_ = false;  // As after a restore of the database.
      continue;
    }
    if (own->lacks_kind) registered_ = false;
    if (delivery->has_attempt_limit() && !own->upgraded) {
      outdated = "attempts_max needs newer tables: run `assentctl resource init " + resource_ +
                 " --outbox --upgrade`";
    }
    metrics.dead_letters.Set(own->dead_letters);
    metrics.messages.Set(own->messages);
    metrics.oldest_age_ms.Set(own->oldest_age.count());
    metrics.blocked_keys.Set(own->blocked_keys);
    metrics.up.Set(1);
  }
  if (!backlogs.ok()) return "its backlog can't be read: " + backlogs.status().message();
  if (!outdated.empty()) return outdated;
  for (const Backlog& backlog : *backlogs) {
    if (std::string problem = ProblemOf(backlog); !problem.empty()) return problem;
  }
  return "";
}

std::string Upkeep::ProblemOf(const Backlog& backlog) const {
  const std::string list = "`assentctl outbox list " + resource_ + " " + backlog.destination;
  if (backlog.blocked_keys > 0) {
    return "destination " + backlog.destination + " has blocked keys: see " + list + " --blocked`";
  }
  if (backlog.oldest_age < kOverdueAge) {
    if (backlog.dead_letters == 0) return "";
    return "destination " + backlog.destination + " has dead letters: see " + list + " --dead`";
  }
  return "a message for " + std::string(backlog.paused ? "the paused " : "") + "destination " +
         backlog.destination + " has waited for over a minute: see " + list + "`";
}

}  // namespace assent::outbox
