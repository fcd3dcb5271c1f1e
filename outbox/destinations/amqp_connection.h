// A connection to RabbitMQ with one channel in confirm mode.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/status.h"
#include "outbox/destinations/amqp_codec.h"
#include "outbox/destinations/broker_socket.h"
#include "outbox/destinations/destination.h"

namespace assent::outbox {

// Not thread-safe. It negotiates no heartbeats, because no thread serves an idle connection.
class AmqpConnection {
 public:
  struct Publication {
    const Message* message;
    Receipt* receipt;  // Stays kUnavailable until the message is delivered or rejected.
  };

  // Both arguments must outlive the connection.
  AmqpConnection(const DestinationSettings& settings, const std::atomic<bool>& interrupted)
      : settings_(settings), socket_(interrupted) {}
  ~AmqpConnection();

  // Connects and logs in, within one timeout.
  Status Open();
  // Publishes all messages without waiting in between, and awaits their confirms.
  // INVALID_ARGUMENT: the broker closed the channel because of an unsettled message; the connection
  // remains usable. DEADLINE_EXCEEDED: no confirm arrived for one timeout.
  Status Publish(std::span<const Publication> batch);
  // Processes what has arrived, without waiting. An error means that the connection is unusable.
  Status Poll();
  // The reason why the broker has stopped reading from the connection, if it has.
  const std::optional<std::string>& blocked() const { return blocked_; }

 private:
  using Deadline = BrokerSocket::Deadline;

  Deadline NextDeadline() const { return std::chrono::steady_clock::now() + settings_.timeout; }
  Status LogIn(const std::string& vhost, Deadline deadline);
  Status OpenChannel(Deadline deadline);
  Status Queue(amqp_method_number_t method, void* fields);
  // Returns the fields of the `expected` method, which are valid until the next read.
  Result<void*> Expect(amqp_method_number_t expected, Deadline deadline);
  // Returns the next frame, or nothing after other progress. The broker's close is an error.
  Result<std::optional<amqp_frame_t>> Advance(Deadline deadline);
  Status OnMethod(const amqp_method_t& method);

  const DestinationSettings& settings_;
  BrokerSocket socket_;
  AmqpCodec codec_;
  std::string input_;
  std::string_view undecoded_;  // The end of input_.
  bool open_ = false;
  bool channel_open_ = false;
  uint64_t last_tag_ = 0;
  std::optional<std::string> blocked_;
};

}  // namespace assent::outbox
