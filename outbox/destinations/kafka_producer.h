// One instance of librdkafka's idempotent producer.
#pragma once

#include <librdkafka/rdkafka.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "outbox/destinations/destination.h"
#include "outbox/destinations/kafka_log.h"

namespace assent::outbox {

// Not thread-safe. Destruction discards every record that the library still holds.
class KafkaProducer {
 public:
  struct Report {
    const Message* message;
    rd_kafka_resp_err_t error;
  };

  // `log` must outlive the producer. Any thread may call `poll_soon`. UNAVAILABLE: for example, a
  // TLS file is unreadable.
  static Result<std::unique_ptr<KafkaProducer>> Create(const DestinationSettings& settings,
                                                       KafkaLog& log,
                                                       std::function<void()> poll_soon);
  ~KafkaProducer();
  KafkaProducer(const KafkaProducer&) = delete;
  KafkaProducer& operator=(const KafkaProducer&) = delete;

  // Poll reports each message once.
  void Produce(const Message& message);
  // Does not wait. Once a report is overdue, all missing ones read as timeouts.
  std::vector<Report> Poll();
  bool idle() const { return awaited_.empty() && reports_.empty(); }
  // False after a fatal error or an overdue report.
  bool usable() const;
  // The error's text, and the connection failure that may have caused it.
  std::string Describe(const Report& report) const;

 private:
  KafkaProducer(const DestinationSettings& settings, KafkaLog& log, std::function<void()> poll_soon)
      : topic_(settings.topic),
        timeout_(settings.timeout),
        scram_(settings.sasl_mechanism.starts_with("SCRAM")),
        log_(log),
        poll_soon_(std::move(poll_soon)) {}

  const std::string& TopicOf(const Message& message) const {
    return message.route ? *message.route : topic_;
  }
  static void OnReport(rd_kafka_t*, const rd_kafka_message_t* record, void* self);
  static void OnError(rd_kafka_t*, int error, const char* reason, void* self);
  static void OnLog(const rd_kafka_t* handle, int level, const char* facility, const char* text);

  const std::string topic_;
  const Milliseconds timeout_;
  const bool scram_;
  KafkaLog& log_;
  const std::function<void()> poll_soon_;
  rd_kafka_t* handle_ = nullptr;
  rd_kafka_queue_t* events_ = nullptr;
  std::map<const Message*, MonotonicTime> awaited_;  // With the times of their Produce.
  std::vector<Report> reports_;
  MonotonicTime check_at_{};  // For overdue reports.
  bool overdue_ = false;
  std::string connection_error_;
};

}  // namespace assent::outbox
