#include "outbox/destinations/webhook.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/http/poster.h"
#include "outbox/destinations/webhook_request.h"

namespace assent::outbox {
namespace {

// A longer body closes its connection.
constexpr size_t kWebhookBodyBytesMax = 64 << 10;
constexpr size_t kKeptResponseBytes = 900;

Receipt ReceiptOf(const http::PostOutcome& outcome) {
  // These statuses usually concern the endpoint or its configuration, not one message.
  constexpr int kOfEndpoint[] = {401, 403, 405, 407, 408, 429, 502, 503, 504};
  const int status = outcome.status;
  if (status == 0) return {Receipt::Kind::kUnavailable, outcome.error};
  if (status / 100 == 2) return {Receipt::Kind::kDelivered};
  Receipt receipt{Receipt::Kind::kUnavailable, "HTTP status " + std::to_string(status),
                  outcome.retry_after, outcome.body.substr(0, kKeptResponseBytes)};
  if (status / 100 == 3) {
    receipt.detail += "; redirects are not followed";
  } else if (std::ranges::count(kOfEndpoint, status) == 0) {
    receipt.kind = Receipt::Kind::kRejected;
  }
  if (status == 429 && receipt.retry_after == Milliseconds(0))
    receipt.retry_after = std::chrono::seconds(1);
  receipt.permanent = status == 410;
  return receipt;
}

class Webhook final : public Destination {
 public:
  explicit Webhook(const DestinationSettings& settings)
      : settings_(settings), poster_(WebhookPosterOptions(settings, kWebhookBodyBytesMax)) {}

  size_t in_flight_max() const override { return settings_.concurrency; }

  void Start(const Message& message) override {
    auto request = MakeWebhookRequest(message, settings_, std::chrono::system_clock::now());
    if (!request.ok()) {
      refused_.push_back({&message, {Receipt::Kind::kRejected, request.status().message()}});
      return;
    }
    in_flight_[++last_tag_] = &message;
    poster_.Start(last_tag_, *std::move(request));
  }

  std::vector<Outcome> Wait(MonotonicTime until) override {
    std::vector<Outcome> outcomes = std::exchange(refused_, {});
    for (const http::PostOutcome& ended : poster_.Wait(outcomes.empty() ? until : MonotonicTime()))
      outcomes.push_back({in_flight_.extract(ended.tag).mapped(), ReceiptOf(ended)});
    return outcomes;
  }

  void Wake() override { poster_.Wake(); }
  void Interrupt() override { Wake(); }

 private:
  const DestinationSettings settings_;
  http::Poster poster_;
  size_t last_tag_ = 0;
  std::map<size_t, const Message*> in_flight_;
  std::vector<Outcome> refused_;
};

}  // namespace

std::unique_ptr<Destination> MakeWebhook(const DestinationSettings& settings) {
  return std::make_unique<Webhook>(settings);
}

}  // namespace assent::outbox
