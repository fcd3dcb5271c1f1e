// Sends the tries of an HTTP service, one at a time.
#include <atomic>

#include "base/http/poster.h"
#include "outbox/destinations/destination.h"
#include "outbox/destinations/webhook_request.h"

namespace assent::outbox {
namespace {

constexpr size_t kTryBodyBytesMax = 1 << 20;

class HttpTryClient final : public TryClient {
 public:
  explicit HttpTryClient(const DestinationSettings& settings)
      : settings_(settings), poster_(WebhookPosterOptions(settings, kTryBodyBytesMax)) {}

  Result<Response> Post(const Message& message) override {
    cancelled_ = false;
    auto request = MakeWebhookRequest(message, settings_, std::chrono::system_clock::now());
    if (!request.ok()) return request.status();
    poster_.Start(0, *std::move(request));
    while (!cancelled_) {
      std::vector<http::PostOutcome> ended = poster_.Wait();
      if (ended.empty()) continue;
      http::PostOutcome& outcome = ended.front();
      if (outcome.kind == http::PostOutcome::Kind::kTooLarge) {
        return Status(Code::kOutOfRange, "the body of the response exceeds 1 MiB");
      }
      if (outcome.kind != http::PostOutcome::Kind::kAnswered) return Unavailable(outcome.error);
      return Response{outcome.status, std::move(outcome.body)};
    }
    poster_.Abandon();
    return Unavailable("the request was cancelled");
  }

  void Cancel() override {
    cancelled_ = true;
    poster_.Wake();
  }

 private:
  const DestinationSettings settings_;
  http::Poster poster_;
  std::atomic<bool> cancelled_ = false;
};

}  // namespace

std::unique_ptr<TryClient> MakeTryClient(const DestinationSettings& settings) {
  ASSENT_CHECK(settings.kind == "webhook");
  return std::make_unique<HttpTryClient>(settings);
}

}  // namespace assent::outbox
