#include "outbox/destinations/webhook.h"

#include <algorithm>
#include <atomic>

#include "base/http/poster.h"
#include "outbox/destinations/webhook_request.h"
#include "outbox/destinations/webhook_signature.h"

namespace assent::outbox {
namespace {

// A response's body is read only to keep its connection. It may echo the payload, so it is unused.
constexpr size_t kWebhookBodyBytesMax = 64 << 10;

Receipt ReceiptOf(const http::PostOutcome& outcome) {
  // These statuses concern the endpoint or its configuration, not one message.
  constexpr int kOfEndpoint[] = {401, 403, 404, 405, 407, 408, 429, 502, 503, 504};
  const int status = outcome.status;
  if (status == 0) return {Receipt::Kind::kUnavailable, outcome.error};
  if (status / 100 == 2) return {Receipt::Kind::kDelivered};
  Receipt receipt{Receipt::Kind::kUnavailable, "HTTP status " + std::to_string(status),
                  outcome.retry_after};
  if (status / 100 == 3) {
    receipt.detail += "; redirects are not followed";
  } else if (std::ranges::count(kOfEndpoint, status) == 0) {
    receipt.kind = Receipt::Kind::kRejected;
  } else if (status == 429 && receipt.retry_after == Milliseconds(0)) {
    receipt.retry_after = std::chrono::seconds(1);
  }
  return receipt;
}

// Decides whether a batch may start further requests.
class WebhookBreaker {
 public:
  explicit WebhookBreaker(size_t concurrency) : timeouts_max_(std::max<size_t>(concurrency, 2)) {}

  void Record(const http::PostOutcome& outcome, const Receipt& receipt) {
    if (final_) return;
    if (receipt.kind != Receipt::Kind::kUnavailable) {
      failures_in_row_ = 0;
      return;
    }
    ++failures_in_row_;
    timeouts_ += outcome.kind == http::PostOutcome::Kind::kTimedOut;
    final_ = outcome.kind == http::PostOutcome::Kind::kUnreachable ||
             receipt.retry_after > Milliseconds(0) || timeouts_ >= timeouts_max_;
    cause_ = receipt;
  }

  // After failures in a row, an answer to a request in flight lets the batch continue.
  bool tripped() const { return final_ || failures_in_row_ >= kFailuresInRowMax; }

  Receipt Unsent() const {
    return {Receipt::Kind::kUnavailable, "not sent after: " + cause_.detail, cause_.retry_after};
  }

 private:
  static constexpr size_t kFailuresInRowMax = 3;

  const size_t timeouts_max_;  // Bounds the batch's duration if only some requests hang.
  size_t timeouts_ = 0;
  size_t failures_in_row_ = 0;
  bool final_ = false;
  Receipt cause_;
};

class Webhook final : public Destination {
 public:
  explicit Webhook(const DestinationSettings& settings)
      : key_(DecodeWebhookSecret(settings.secret).value()),
        concurrency_(settings.concurrency),
        poster_(WebhookPosterOptions(settings, kWebhookBodyBytesMax)) {}

  std::vector<Receipt> Send(const std::vector<const Message*>& messages) override {
    std::vector<Receipt> receipts(messages.size(), {Receipt::Kind::kUnavailable, "interrupted"});
    WebhookBreaker breaker(concurrency_);
    size_t next = 0;
    while (!interrupted_) {
      for (; next < messages.size() && poster_.in_flight() < concurrency_ && !breaker.tripped();
           ++next) {
        auto request = MakeWebhookRequest(*messages[next], key_, std::chrono::system_clock::now());
        if (request.ok()) {
          poster_.Start(next, *std::move(request));
        } else {
          receipts[next] = {Receipt::Kind::kRejected, request.status().message()};
        }
      }
      if (poster_.in_flight() == 0) {
        for (; next < messages.size(); ++next) receipts[next] = breaker.Unsent();
        break;
      }
      for (const http::PostOutcome& outcome : poster_.Wait()) {
        receipts[outcome.tag] = ReceiptOf(outcome);
        breaker.Record(outcome, receipts[outcome.tag]);
      }
    }
    poster_.Abandon();
    return receipts;
  }

  void Interrupt() override {
    interrupted_ = true;
    poster_.Wake();
  }

 private:
  const std::string key_;
  const size_t concurrency_;
  http::Poster poster_;
  std::atomic<bool> interrupted_ = false;
};

}  // namespace

std::unique_ptr<Destination> MakeWebhook(const DestinationSettings& settings) {
  return std::make_unique<Webhook>(settings);
}

}  // namespace assent::outbox
