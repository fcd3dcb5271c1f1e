// The frames of AMQP 0-9-1, encoded and decoded by rabbitmq-c. The library's own I/O is unused: its
// writes have no timeout, and neither they nor its connects can be interrupted.
#pragma once

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#else
#include <amqp.h>  // Before 0.12.
#endif

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "outbox/core/message.h"

namespace assent::outbox {

// The only channel that is opened. Channel 0 stands for the connection.
inline constexpr amqp_channel_t kAmqpChannel = 1;

inline amqp_bytes_t AmqpBytes(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}
inline std::string_view AmqpText(amqp_bytes_t bytes) {
  return {static_cast<const char*>(bytes.bytes), bytes.len};
}

// The state of one connection. Not thread-safe.
class AmqpCodec {
 public:
  AmqpCodec();
  ~AmqpCodec();
  AmqpCodec(const AmqpCodec&) = delete;
  AmqpCodec& operator=(const AmqpCodec&) = delete;

  // Call it right after decoding connection.tune. Returns the frame size to answer with.
  uint32_t Tune(uint32_t offered_frame_bytes);

  // `fields` is the library's structure for the method. INVALID_ARGUMENT: it exceeds a frame.
  Result<std::string> EncodeMethod(amqp_method_number_t method, void* fields);
  // A persistent, mandatory publication. INVALID_ARGUMENT: AMQP can't carry the message.
  Result<std::string> EncodePublish(const Message& message, std::string_view exchange,
                                    std::string_view routing_key);

  // Consumes `input` up to the end of a frame, or else all of it. The frame is valid until the next
  // call. UNAVAILABLE: the bytes are not AMQP 0-9-1.
  Result<std::optional<amqp_frame_t>> Decode(std::string_view& input);

 private:
  Result<std::string> EncodeProperties(const Message& message);

  amqp_connection_state_t state_;
  std::string scratch_;  // As large as the payload of a frame.
};

}  // namespace assent::outbox
