#include "outbox/destinations/kafka.h"

#include <atomic>
#include <utility>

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

class Kafka final : public Destination {
 public:
  explicit Kafka(const DestinationSettings& settings) : settings_(settings), log_(settings.name) {}

  std::vector<Receipt> Send(const std::vector<const Message*>& messages) override {
    std::vector<Receipt> receipts(messages.size());
    std::vector<Entry> entries;
    for (size_t i = 0; i < messages.size(); ++i) {
      if (const Status status = CheckBrokerHeaders(*messages[i]); status.ok()) {
        entries.push_back({messages[i], &receipts[i]});
      } else {
        receipts[i] = {Receipt::Kind::kRejected, status.message()};
      }
    }
    outage_.clear();
    Deliver(entries);
    // This discards whatever is still queued, and cached errors such as an unknown topic.
    if (!outage_.empty()) producer_.reset();
    return receipts;
  }

  void Interrupt() override { interrupted_ = true; }

 private:
  struct Entry {
    const Message* message;
    Receipt* receipt;
  };

  // Bisects refused records, so that only one that fails alone is rejected.
  void Deliver(std::span<const Entry> entries) {
    if (entries.empty()) return;
    if (interrupted_) outage_ = "interrupted";
    if (outage_.empty()) EnsureProducer();
    if (!outage_.empty()) {
      for (const Entry& entry : entries) entry.receipt->detail = outage_;
      return;
    }
    const std::vector<Entry> suspects = Attempt(entries);
    Deliver(std::span(suspects).first(suspects.size() / 2));
    Deliver(std::span(suspects).subspan(suspects.size() / 2));
  }

  void EnsureProducer() {
    if (producer_ && producer_->usable()) return;
    producer_.reset();
    auto created = KafkaProducer::Create(settings_, log_);
    if (created.ok()) {
      producer_ = *std::move(created);
    } else {
      outage_ = created.status().message();
    }
  }

  // Returns the entries that may have been refused for a neighbor, and settles the others.
  std::vector<Entry> Attempt(std::span<const Entry> entries) {
    std::vector<const Message*> messages;
    for (const Entry& entry : entries) messages.push_back(entry.message);
    const std::vector<rd_kafka_resp_err_t> reports = producer_->Produce(messages, interrupted_);
    std::vector<Entry> suspects;
    for (size_t i = 0; i < entries.size(); ++i) {
      Receipt& receipt = *entries[i].receipt;
      if (reports[i] == RD_KAFKA_RESP_ERR_NO_ERROR) {
        receipt = {Receipt::Kind::kDelivered};
      } else if (!ConcernsRecord(reports[i])) {
        receipt.detail = outage_ = interrupted_ ? "interrupted" : producer_->Describe(reports[i]);
      } else if (entries.size() == 1) {
        receipt = {Receipt::Kind::kRejected, producer_->Describe(reports[i])};
      } else {
        suspects.push_back(entries[i]);
      }
    }
    return suspects;
  }

  const DestinationSettings settings_;
  KafkaLog log_;
  std::unique_ptr<KafkaProducer> producer_;
  std::string outage_;  // Why the current Send makes no further attempt.
  std::atomic<bool> interrupted_ = false;
};

}  // namespace

std::unique_ptr<Destination> MakeKafka(const DestinationSettings& settings) {
  return std::make_unique<Kafka>(settings);
}

}  // namespace assent::outbox
