#include "outbox/destinations/kafka.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/inbox.h"
#include "outbox/destinations/header_names.h"
#include "outbox/destinations/kafka_log.h"
#include "outbox/destinations/kafka_producer.h"

namespace assent::outbox {
namespace {

// The broker gives these errors to a whole record batch, even if one record has caused them.
bool ConcernsRecord(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
         error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
         error == RD_KAFKA_RESP_ERR_INVALID_RECORD || error == RD_KAFKA_RESP_ERR_INVALID_MSG;
}

bool ConcernsTopic(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
         error == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC ||
         error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
         error == RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION;
}

class Kafka final : public Destination {
 public:
  explicit Kafka(const DestinationSettings& settings) : settings_(settings), log_(settings.name) {}

  size_t in_flight_max() const override { return 500; }

  void Start(const Message& message) override {
    Status status = CheckBrokerHeaders(message);
    if (status.ok()) status = CheckFields(message, settings_);
    if (status.ok()) return TopicOf(message).started.push_back(&message);
    outcomes_.push_back({&message, {Receipt::Kind::kRejected, status.message()}});
  }

  std::vector<Outcome> Wait(MonotonicTime until) override {
    for (auto& [name, topic] : topics_) ProduceNext(topic);
    std::erase_if(topics_, [](const auto& one) { return one.second.idle(); });
    // An overdue report causes no event.
    const MonotonicTime soon = std::chrono::steady_clock::now() + Milliseconds(100);
    if (outcomes_.empty()) signal_.WaitUntil(std::min(until, soon));
    if (producer_) {
      for (const KafkaProducer::Report& report : producer_->Poll()) Take(report);
      // This also discards cached errors, such as an unknown topic.
      if (producer_->idle() && (std::exchange(failed_, false) || !producer_->usable()))
        producer_.reset();
    }
    return std::exchange(outcomes_, {});
  }

  void Wake() override { signal_.Wake(); }
  void Interrupt() override { Wake(); }

 private:
  using Group = std::vector<const Message*>;

  // Refused records are bisected, while their topic has no other in flight, so that only one that
  // fails alone is rejected.
  struct Topic {
    Group started;  // The producer lacks them.
    Group suspects;
    std::vector<Group> halves;  // Of earlier suspects; the next one is last.
    size_t in_flight = 0;
    bool alone = false;  // The record in flight has had no neighbor.

    bool bisects() const { return !suspects.empty() || !halves.empty(); }
    bool idle() const { return in_flight == 0 && started.empty() && !bisects(); }
  };

  Topic& TopicOf(const Message& message) {
    return topics_[message.route.value_or(settings_.topic)];
  }

  void ProduceNext(Topic& topic) {
    if (!topic.bisects()) return Produce(topic, std::exchange(topic.started, {}));
    if (topic.in_flight > 0) return;
    Group& suspects = topic.suspects;
    const auto middle = suspects.begin() + std::ssize(suspects) / 2;
    for (Group half : {Group(middle, suspects.end()), Group(suspects.begin(), middle)}) {
      if (!half.empty()) topic.halves.push_back(std::move(half));
    }
    suspects.clear();
    Produce(topic, topic.halves.back());
    topic.halves.pop_back();
  }

  void Produce(Topic& topic, const Group& messages) {
    if (messages.empty()) return;
    if (!producer_) {
      auto created = KafkaProducer::Create(settings_, log_, [this] { Wake(); });
      if (!created.ok()) {
        for (const Message* message : messages)
          outcomes_.push_back({message, {Receipt::Kind::kUnavailable, created.status().message()}});
        return;
      }
      producer_ = *std::move(created);
    }
    topic.in_flight += messages.size();
    topic.alone = topic.in_flight == 1;
    for (const Message* message : messages) producer_->Produce(*message);
  }

  void Take(const KafkaProducer::Report& report) {
    const auto& [message, error] = report;
    Topic& topic = TopicOf(*message);
    --topic.in_flight;
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      return outcomes_.push_back({message, {Receipt::Kind::kDelivered}});
    }
    if (ConcernsRecord(error) && !topic.alone) return topic.suspects.push_back(message);
    const bool rejected = ConcernsRecord(error) || (message->route && ConcernsTopic(error));
    failed_ = failed_ || !rejected;
    outcomes_.push_back({message,
                         {rejected ? Receipt::Kind::kRejected : Receipt::Kind::kUnavailable,
                          producer_->Describe(report)}});
  }

  const DestinationSettings settings_;
  KafkaLog log_;
  Inbox<bool> signal_{0};  // It gets no items.
  std::unique_ptr<KafkaProducer> producer_;
  std::map<std::string, Topic> topics_;
  bool failed_ = false;
  std::vector<Outcome> outcomes_;
};

}  // namespace

std::unique_ptr<Destination> MakeKafka(const DestinationSettings& settings) {
  return std::make_unique<Kafka>(settings);
}

}  // namespace assent::outbox
