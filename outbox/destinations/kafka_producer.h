// One instance of librdkafka's idempotent producer.
#pragma once

#include <librdkafka/rdkafka.h>

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/status.h"
#include "outbox/destinations/destination.h"
#include "outbox/destinations/kafka_log.h"

namespace assent::outbox {

// Not thread-safe. Destruction discards every record that the library still holds.
class KafkaProducer {
 public:
  // `log` must outlive the producer. UNAVAILABLE: for example, a TLS file is unreadable.
  static Result<std::unique_ptr<KafkaProducer>> Create(const DestinationSettings& settings,
                                                       KafkaLog& log);
  ~KafkaProducer();
  KafkaProducer(const KafkaProducer&) = delete;
  KafkaProducer& operator=(const KafkaProducer&) = delete;

  // Returns the delivery report of each message, in order. A report that is missing after the
  // timeout, or once `interrupted` is set, reads as a timeout.
  std::vector<rd_kafka_resp_err_t> Produce(std::span<const Message* const> messages,
                                           const std::atomic<bool>& interrupted);
  // False after a fatal error or a missing report.
  bool usable() const;
  // The error's text, and the connection failure that may have caused it.
  std::string Describe(rd_kafka_resp_err_t error) const;

 private:
  KafkaProducer(const DestinationSettings& settings, KafkaLog& log)
      : topic_(settings.topic),
        timeout_(settings.timeout),
        scram_(settings.sasl_mechanism.starts_with("SCRAM")),
        log_(log) {}

  rd_kafka_resp_err_t Enqueue(const Message& message, rd_kafka_resp_err_t* report);
  static void OnReport(rd_kafka_t*, const rd_kafka_message_t* record, void* self);
  static void OnError(rd_kafka_t*, int error, const char* reason, void* self);
  static void OnLog(const rd_kafka_t* handle, int level, const char* facility, const char* text);

  const std::string topic_;
  const Milliseconds timeout_;
  const bool scram_;
  KafkaLog& log_;
  rd_kafka_t* handle_ = nullptr;
  std::vector<rd_kafka_resp_err_t> reports_;  // Each queued record points to its element.
  size_t awaited_ = 0;
  std::string connection_error_;
};

}  // namespace assent::outbox
