#include "outbox/relay/delivery.h"

#include <chrono>
#include <random>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"

namespace assent::outbox {
namespace {

constexpr Duration kClaimInterval = std::chrono::seconds(1);
constexpr Duration kCancelInterval = Milliseconds(250);
// A branch locks its try within this time, or else fails.
constexpr Milliseconds kUnlockedTryAge{2'000};
constexpr Duration kRejectionLogInterval = std::chrono::seconds(10);

// Whether `*at` has passed. It is then moved by `interval` into the future.
bool TakeTurn(MonotonicTime* at, Duration interval) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (now < *at) return false;
  *at = now + interval;
  return true;
}

}  // namespace

Delivery::Delivery(const Database& database, Route route, Duration poll,
                   std::function<void()> met_seals)
    : resource_(database.resource),
      route_(std::move(route)),
      met_seals_(std::move(met_seals)),
      store_(database),
      relay_({.poll = poll, .seed = std::random_device()()}),
      problem_(database.resource, route_.registration.name) {}

Delivery::~Delivery() {
  Stop();
  Join();
}

void Delivery::Join() {
  if (thread_.joinable()) thread_.join();
}

void Delivery::Start() {
  thread_ = std::thread([this] { Run(); });
}

void Delivery::Stop() {
  pacer_.Stop();
  route_.destination->Interrupt();
}

void Delivery::Run() {
  for (RelayEvent event = Woken{};;) {
    const bool read = std::holds_alternative<RowsRead>(event);
    const RelayAction action = relay_.Step(std::move(event), std::chrono::steady_clock::now());
    if (read && relay_.awaits_seals()) met_seals_();
    // After Stop a wave fails at once, and the settlement prevents duplicates.
    const bool ends_page =
        std::holds_alternative<SendWave>(action) || std::holds_alternative<Settle>(action);
    if (!ends_page && pacer_.stopped()) return;
    event = std::visit([this](const auto& one) { return Perform(one); }, action);
  }
}

RelayEvent Delivery::Perform(const ReadRows& action) {
  auto rows = store_.With([&](Store& store) { return ReadIfClaimed(store, action); });
  if (!rows.ok()) return Failed(rows.status());
  problem_.Set(rows->empty() && !OutageHoldsMessages() ? "" : relay_.outage());
  return RowsRead{*std::move(rows)};
}

// A read is also empty if the outage has blocked every lane.
bool Delivery::OutageHoldsMessages() {
  if (!claimed_ || relay_.outage().empty() || problem_.Get().empty()) return false;
  const auto oldest = store_.With(
      [this](Store& store) { return store.List(registration().name, /*blocked=*/false, 1); });
  if (!oldest.ok()) claimed_ = false;  // The claim ends with the session.
  return !oldest.ok() || !oldest->empty();
}

Result<std::vector<Message>> Delivery::ReadIfClaimed(Store& store, const ReadRows& action) {
  const std::string& name = registration().name;
  if (!claimed_ && TakeTurn(&claim_at_, kClaimInterval)) {
    const Result<bool> claimed = store.Claim(name);
    if (!claimed.ok()) return claimed.status();
    claimed_ = *claimed;
  }
  if (!claimed_) return std::vector<Message>();
  if (registration().service && TakeTurn(&cancel_at_, kCancelInterval)) {
    if (Status status = store.CancelTries(name, kUnlockedTryAge); !status.ok()) return status;
  }
  return store.Read(name, action.limit, action.retries);
}

RelayEvent Delivery::Perform(const SendWave& action) {
  ASSENT_FAILPOINT("agent.outbox.send.before");
  WaveSent sent{route_.destination->Send(action.messages)};
  ASSENT_FAILPOINT("agent.outbox.send.after");
  for (size_t i = 0; i < sent.receipts.size(); ++i) {
    const Receipt& receipt = sent.receipts[i];
    const bool rejected = receipt.kind == Receipt::Kind::kRejected;
    (receipt.kind == Receipt::Kind::kDelivered ? metrics().delivered
     : rejected                                ? metrics().rejected
                                               : metrics().unavailable)
        .Add();
    if (!rejected || !TakeTurn(&log_rejection_at_, kRejectionLogInterval)) continue;
    LogWarning("outbox_message_rejected", {{"resource", resource_},
                                           {"destination", registration().name},
                                           {"id", action.messages[i]->row.id},
                                           {"error", receipt.detail}});
  }
  return sent;
}

RelayEvent Delivery::Perform(const Settle& action) {
  const std::string& name = registration().name;
  const Status status = store_.With([&](Store& store) {
    const Status deleted = action.delivered.empty() ? Ok() : store.Delete(name, action.delivered);
    return !deleted.ok() || action.blocks.empty() ? deleted : store.AddBlocks(name, action.blocks);
  });
  return status.ok() ? Settled{} : Failed(status);
}

RelayEvent Delivery::Perform(const Sleep& action) {
  if (!action.idle && !relay_.outage().empty()) problem_.Set(relay_.outage());
  pacer_.Sleep(action.pause, action.idle);
  return Woken{};
}

RelayEvent Delivery::Failed(const Status& status) {
  claimed_ = false;
  claim_at_ = {};
  problem_.Set("the database has failed: " + status.message());
  return DatabaseFailed{};
}

}  // namespace assent::outbox
