// The receivers of messages. Their addresses and credentials come only from the agent's
// configuration.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "outbox/core/message.h"

namespace assent::outbox {

struct DestinationSettings {
  std::string name;
  std::string kind;  // "webhook", "kafka" or "rabbitmq".
  // webhook: an http or https URL. rabbitmq: amqp://HOST[:PORT][/VHOST], or amqps.
  std::string url;
  std::vector<std::string> brokers;  // kafka: HOST:PORT of each.
  std::string topic;                 // kafka.
  std::string exchange;              // rabbitmq; empty for the default exchange.
  std::string routing_key;           // rabbitmq; empty for the message's key.
  // kafka, rabbitmq: the further topics or routing keys that a message may choose. A final `*`
  // stands for any text.
  std::vector<std::string> routes;
  std::string user;            // kafka (SASL), rabbitmq.
  std::string sasl_mechanism;  // kafka: "PLAIN", "SCRAM-SHA-256" or "SCRAM-SHA-512".
  // webhook: the signing secret, "whsec_" and base 64. Otherwise the user's password.
  std::string secret;
  std::string previous_secret;  // webhook: also signs, during a rotation.
  std::string authorization;    // webhook: the value of that header.
  std::string proxy;            // webhook: an http or https URL.
  bool tls = false;             // kafka. The other kinds follow their URL.
  std::string tls_ca_file;      // Empty: the system's authorities.
  std::string tls_cert_file;
  std::string tls_key_file;
  uint32_t concurrency = 16;  // webhook: requests in flight.
  Milliseconds timeout{10'000};

  bool operator==(const DestinationSettings&) const = default;
};

struct Outcome {
  const Message* message = nullptr;
  Receipt receipt;
};

// Not thread-safe, except for Wake and Interrupt. It connects when needed, and reconnects after a
// failure.
class Destination {
 public:
  virtual ~Destination() = default;
  virtual size_t in_flight_max() const = 0;
  // The messages in flight are of different lanes. Each must stay valid until its outcome, which
  // follows within a few timeouts, or until Interrupt.
  virtual void Start(const Message& message) = 0;
  // Returns the attempts that have ended. It waits for one, for Wake or until `until`, and may
  // return earlier. A broker that works in batches can take longer.
  virtual std::vector<Outcome> Wait(MonotonicTime until) = 0;
  // Ends the current Wait, or else the next.
  virtual void Wake() = 0;
  // Lets the current Wait return promptly. Only the destructor may follow it.
  virtual void Interrupt() = 0;
};

// Sends the tries of an HTTP service. Not thread-safe, except for Cancel.
class TryClient {
 public:
  struct Response {
    int status = 0;
    std::string body;
  };
  virtual ~TryClient() = default;
  // UNAVAILABLE: no complete response arrived. OUT_OF_RANGE: its body exceeds 1 MiB.
  virtual Result<Response> Post(const Message& message) = 0;
  // Ends the current Post, if any.
  virtual void Cancel() = 0;
};

// All routes that a message may choose, in the form of DestinationSettings::routes.
std::vector<std::string> AllowedRoutes(const DestinationSettings& settings);
// INVALID_ARGUMENT: the settings do not allow the message's route or its tombstone. They may have
// changed since it was published.
Status CheckFields(const Message& message, const DestinationSettings& settings);

// One sentence for each problem, with the value and the remedy. Uses no network.
std::vector<std::string> Validate(const DestinationSettings& settings);

// Both need settings without problems, and neither connects. A try needs the kind "webhook".
std::unique_ptr<Destination> MakeDestination(const DestinationSettings& settings);
std::unique_ptr<TryClient> MakeTryClient(const DestinationSettings& settings);

}  // namespace assent::outbox
