#include "outbox/destinations/rabbitmq.h"

#include <atomic>
#include <chrono>
#include <optional>
#include <utility>

#include "base/inbox.h"
#include "outbox/destinations/amqp_connection.h"

namespace assent::outbox {
namespace {

// It has one connection, so it sends the messages that have been started as one batch.
class RabbitMq final : public Destination {
 public:
  explicit RabbitMq(const DestinationSettings& settings) : settings_(settings) {}

  size_t in_flight_max() const override { return 500; }
  void Start(const Message& message) override { started_.Post({&message, {}}); }

  std::vector<Outcome> Wait(MonotonicTime until) override {
    started_.WaitUntil(std::min(until, std::chrono::steady_clock::now() + kIdleMax));
    std::vector<Outcome> outcomes = started_.TakeAll();
    if (outcomes.empty()) return outcomes;
    Batch unsettled;
    for (Outcome& outcome : outcomes) unsettled.push_back({outcome.message, &outcome.receipt});
    DropStaleConnection();
    const bool reused = connection_.has_value();
    Status status = Attempt(unsettled);
    // The connection may have died silently while it was idle.
    if (!status.ok() && reused && !connection_) status = Attempt(unsettled);
    for (const auto& publication : unsettled) publication.receipt->detail = status.message();
    return outcomes;
  }

  void Wake() override { started_.Wake(); }
  void Interrupt() override {
    interrupted_ = true;
    Wake();
  }

 private:
  using Batch = std::vector<AmqpConnection::Publication>;

  // Load balancers drop idle connections without notice, which would cost a timeout.
  static constexpr std::chrono::seconds kIdleMax{50};
  // The broker does not notice that a blocked connection is closed, so it is seldom replaced.
  static constexpr std::chrono::seconds kBlockedMax{600};

  void DropStaleConnection() {
    if (!connection_) return;
    const bool alive = connection_->Poll().ok();
    const bool blocked = connection_->blocked().has_value();
    const auto idle = std::chrono::steady_clock::now() - last_used_;
    if (!alive || idle > (blocked ? kBlockedMax : kIdleMax) || (abandoned_ && !blocked)) {
      connection_.reset();
    }
  }

  // Removes the messages that it settles. Returns an error if any remain.
  Status Attempt(Batch& unsettled) {
    if (unsettled.empty()) return Ok();
    if (interrupted_) return Unavailable("interrupted");
    if (connection_ && connection_->blocked()) return Blocked();
    Status status;
    if (!connection_) status = connection_.emplace(settings_, interrupted_).Open();
    if (status.ok()) status = Publish(unsettled);
    last_used_ = std::chrono::steady_clock::now();
    abandoned_ = !status.ok();
    if (status.ok()) return status;
    if (connection_->blocked()) return Blocked();
    connection_.reset();
    return status;
  }

  Status Publish(Batch& unsettled) {
    // A closed channel does not tell which message was refused, so the remaining ones go singly
    // until one closes it again.
    bool singly = false;
    while (!unsettled.empty()) {
      const size_t count = singly ? 1 : unsettled.size();
      const Status status = connection_->Publish(std::span(unsettled).first(count));
      const bool refused = status.code() == Code::kInvalidArgument;
      if (refused) singly = count > 1;
      if (refused && count == 1) {
        *unsettled.front().receipt = {Receipt::Kind::kRejected, status.message()};
      }
      std::erase_if(unsettled, [](const AmqpConnection::Publication& publication) {
        return publication.receipt->kind != Receipt::Kind::kUnavailable;
      });
      if (!status.ok() && !refused) return status;
    }
    return Ok();
  }

  Status Blocked() const {
    return Unavailable("the broker blocks publishers: " + *connection_->blocked());
  }

  const DestinationSettings settings_;
  std::atomic<bool> interrupted_ = false;
  Inbox<Outcome> started_{SIZE_MAX};
  std::optional<AmqpConnection> connection_;
  std::chrono::steady_clock::time_point last_used_;
  bool abandoned_ = false;  // Late answers on the connection would be taken for those of a retry.
};

}  // namespace

std::unique_ptr<Destination> MakeRabbitMq(const DestinationSettings& settings) {
  return std::make_unique<RabbitMq>(settings);
}

}  // namespace assent::outbox
