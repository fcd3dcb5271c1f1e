#include "outbox/destinations/amqp_confirms.h"

#include "base/visible.h"

namespace assent::outbox {

bool AmqpConfirms::OnFrame(const amqp_frame_t& frame) {
  if (frame.frame_type == AMQP_FRAME_HEADER &&
      frame.payload.properties.class_id == AMQP_BASIC_CLASS) {
    OnReturned(*static_cast<amqp_basic_properties_t*>(frame.payload.properties.decoded));
  }
  if (frame.frame_type != AMQP_FRAME_METHOD) return false;
  const amqp_method_t& method = frame.payload.method;
  if (method.id == AMQP_BASIC_ACK_METHOD) {
    const auto& ack = *static_cast<amqp_basic_ack_t*>(method.decoded);
    return Settle(ack.delivery_tag, ack.multiple, {Receipt::Kind::kDelivered});
  }
  if (method.id == AMQP_BASIC_NACK_METHOD) {
    const auto& nack = *static_cast<amqp_basic_nack_t*>(method.decoded);
    return Settle(nack.delivery_tag, nack.multiple,
                  {Receipt::Kind::kRejected, "the broker sent a nack; a queue may be full"});
  }
  if (method.id == AMQP_BASIC_RETURN_METHOD) {
    const auto& returned = *static_cast<amqp_basic_return_t*>(method.decoded);
    return_reason_ = "the broker returned it: " + Visible(AmqpText(returned.reply_text)) +
                     "; bind a queue for its routing key";
  }
  return false;
}

// A return carries no delivery tag. It precedes the message's ack.
void AmqpConfirms::OnReturned(const amqp_basic_properties_t& properties) {
  if ((properties._flags & AMQP_BASIC_MESSAGE_ID_FLAG) == 0) return;
  for (auto& [tag, awaited] : awaited_) {
    if (awaited.message->row.id == AmqpText(properties.message_id)) {
      awaited.returned = return_reason_;
    }
  }
}

bool AmqpConfirms::Settle(uint64_t tag, bool multiple, const Receipt& receipt) {
  const auto first = multiple ? awaited_.begin() : awaited_.lower_bound(tag);
  const auto end = multiple && tag == 0 ? awaited_.end() : awaited_.upper_bound(tag);
  if (first == end) return false;
  for (auto it = first; it != end; ++it) {
    const Awaited& awaited = it->second;
    *awaited.receipt =
        awaited.returned.empty() ? receipt : Receipt{Receipt::Kind::kRejected, awaited.returned};
  }
  awaited_.erase(first, end);
  return true;
}

}  // namespace assent::outbox
