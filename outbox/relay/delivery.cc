#include "outbox/relay/delivery.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "outbox/relay/take_turn.h"

namespace assent::outbox {
namespace {

constexpr Duration kRejectionLogInterval = std::chrono::seconds(10);
// An aborted try stays locked until its branch has been rolled back.
constexpr Duration kAbortedTryInterval = Milliseconds(10);

MonotonicTime DeliveryNow() { return std::chrono::steady_clock::now(); }

}  // namespace

Delivery::Delivery(const Database& database, Route route, const AcceptedServer& accepted,
                   Duration poll, std::function<void()> met_seals)
    : resource_(database.resource),
      relay_({.poll = poll,
              .in_flight_max = route.destination->in_flight_max(),
              .attempts_max = route.attempts_max,
              .seed = std::random_device()()}),
      route_(std::move(route)),
      met_seals_(std::move(met_seals)),
      session_(database, route_.registration.name, accepted, route_.tries),
      problem_(database.resource, route_.registration.name) {
  if (route_.tries != nullptr) route_.tries->Watch(this, [this] { Wake(); });
}

Delivery::~Delivery() {
  if (route_.tries != nullptr) route_.tries->Watch(this, {});
  Stop();
  Join();
}

void Delivery::Join() {
  if (thread_.joinable()) thread_.join();
}

void Delivery::Start() {
  thread_ = std::thread([this] { Run(); });
}

void Delivery::Signal(std::atomic<bool>& flag) {
  flag = true;
  route_.destination->Wake();
}

void Delivery::Stop() {
  stopped_ = true;
  route_.destination->Interrupt();
}

void Delivery::Run() {
  std::thread database([this] { RunExchanges(); });
  while (!stopped_) {
    if (retries_now_.exchange(false)) relay_.EndBackoff();
    if (woken_.exchange(false)) relay_.Wake();
    for (Exchanged& exchanged : exchanged_.TakeAll()) Take(exchanged);
    const MonotonicTime hasten_at = HastenCancels();
    Relay::Work work = relay_.Next(DeliveryNow());
    if (work.exchange) exchanges_.Post(*std::move(work.exchange));
    if (!work.send.empty()) ASSENT_FAILPOINT("agent.outbox.send.before");
    for (const Message* message : work.send) route_.destination->Start(*message);
    problem_.Set(database_problem_.empty() ? relay_.outage() : database_problem_);
    const auto outcomes = route_.destination->Wait(std::min(work.wake_at, hasten_at));
    if (!outcomes.empty()) ASSENT_FAILPOINT("agent.outbox.send.after");
    for (const Outcome& outcome : outcomes) {
      // Stop lets attempts fail.
      if (!stopped_ || outcome.receipt.kind == Receipt::Kind::kDelivered) Take(outcome);
    }
  }
  // This prevents duplicates.
  if (!relay_.unsettled().empty()) exchanges_.Post({.settlement = relay_.unsettled(), .read = {}});
  exchanges_.Close();
  database.join();
}

void Delivery::RunExchanges() {
  for (auto next = exchanges_.Drain(); !next.empty(); next = exchanges_.Drain()) {
    for (const Exchange& exchange : next) {
      auto page = session_.Perform(exchange);
      exchanged_.Post({std::move(page), session_.unaccepted()});
      route_.destination->Wake();
    }
  }
}

MonotonicTime Delivery::HastenCancels() {
  if (route_.tries == nullptr || route_.tries->Aborted().empty()) return MonotonicTime::max();
  if (TakeTurn(&hasten_at_, kAbortedTryInterval)) relay_.Wake();
  return hasten_at_;
}

void Delivery::Take(Exchanged& exchanged) {
  const MonotonicTime now = DeliveryNow();
  if (!exchanged.page.ok()) {
    database_problem_ = "the database has failed: " + exchanged.page.status().message();
    return relay_.OnExchangeFailed(now);
  }
  unaccepted_since_ =
      exchanged.unaccepted ? std::optional(unaccepted_since_.value_or(now)) : std::nullopt;
  const bool refused =
      unaccepted_since_ && now - *unaccepted_since_ > AcceptedServer::kLeaderSilence;
  database_problem_ =
      refused ? "the coordinators have not accepted this agent's server: see `assentctl status`"
              : "";
  if (relay_.OnExchanged(*std::move(exchanged.page), now)) met_seals_();
}

void Delivery::Take(const Outcome& outcome) {
  const Receipt& receipt = outcome.receipt;
  const bool rejected = receipt.kind == Receipt::Kind::kRejected;
  (receipt.kind == Receipt::Kind::kDelivered ? metrics().delivered
   : rejected                                ? metrics().rejected
                                             : metrics().unavailable)
      .Add();
  if (rejected && TakeTurn(&log_rejection_at_, kRejectionLogInterval)) {
    LogWarning("outbox_message_rejected", {{"resource", resource_},
                                           {"destination", registration().name},
                                           {"id", outcome.message->row.id},
                                           {"error", receipt.detail}});
  }
  relay_.OnReceipt(*outcome.message, receipt, DeliveryNow());
}

}  // namespace assent::outbox
