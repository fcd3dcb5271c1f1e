// Turns the broker's confirms and returns into receipts.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "outbox/core/message.h"
#include "outbox/destinations/amqp_codec.h"

namespace assent::outbox {

class AmqpConfirms {
 public:
  // Both arguments must live until the message is confirmed or this object is destroyed.
  void Await(uint64_t tag, const Message& message, Receipt& receipt) {
    awaited_[tag] = {&message, &receipt, ""};
  }
  // Returns whether the frame has settled a message.
  bool OnFrame(const amqp_frame_t& frame);
  bool empty() const { return awaited_.empty(); }

 private:
  struct Awaited {
    const Message* message;
    Receipt* receipt;
    std::string returned;  // Why the broker has returned the message, if it has.
  };

  void OnReturned(const amqp_basic_properties_t& properties);
  bool Settle(uint64_t tag, bool multiple, const Receipt& receipt);

  std::map<uint64_t, Awaited> awaited_;
  std::string return_reason_;  // Of the message whose properties follow.
};

}  // namespace assent::outbox
