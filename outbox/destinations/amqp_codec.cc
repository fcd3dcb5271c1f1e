#include "outbox/destinations/amqp_codec.h"

#include <algorithm>
#include <vector>

#include "outbox/destinations/header_names.h"

namespace assent::outbox {
namespace {

constexpr size_t kAmqpFrameOverheadBytes = 8;
constexpr size_t kAmqpShortStringBytesMax = 255;

std::string BigEndian(uint64_t value, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(value >> (8 * bytes));
  return text;
}

void AppendAmqpFrame(uint8_t type, amqp_channel_t channel, std::string_view payload,
                     std::string& frames) {
  frames += BigEndian(type, 1) + BigEndian(channel, 2) + BigEndian(payload.size(), 4);
  frames += payload;
  frames += static_cast<char>(AMQP_FRAME_END);
}

}  // namespace

AmqpCodec::AmqpCodec()
    : state_(amqp_new_connection()), scratch_(AMQP_FRAME_MIN_SIZE - kAmqpFrameOverheadBytes, '\0') {
  ASSENT_CHECK(state_ != nullptr);
}

AmqpCodec::~AmqpCodec() { amqp_destroy_connection(state_); }

uint32_t AmqpCodec::Tune(uint32_t offered_frame_bytes) {
  const uint32_t bytes =
      offered_frame_bytes == 0  // No limit.
          ? AMQP_DEFAULT_FRAME_SIZE
          : std::clamp<uint32_t>(offered_frame_bytes, AMQP_FRAME_MIN_SIZE, AMQP_DEFAULT_FRAME_SIZE);
  // A returned message has our own properties, to which the broker may have added.
  const int tuned = amqp_tune_connection(state_, kAmqpChannel, 2 * static_cast<int>(bytes), 0);
  ASSENT_CHECK(tuned == AMQP_STATUS_OK);
  scratch_.resize(bytes - kAmqpFrameOverheadBytes);
  return bytes;
}

Result<std::string> AmqpCodec::EncodeMethod(amqp_method_number_t method, void* fields) {
  std::string payload = BigEndian(method, 4);
  const int bytes =
      amqp_encode_method(method, fields, {scratch_.size() - payload.size(), scratch_.data()});
  if (bytes < 0) return InvalidArgument(amqp_method_name(method) + std::string(" is too large"));
  payload.append(scratch_, 0, bytes);
  const bool of_connection = method >> 16 == AMQP_CONNECTION_CLASS;
  std::string frame;
  AppendAmqpFrame(AMQP_FRAME_METHOD, of_connection ? 0 : kAmqpChannel, payload, frame);
  return frame;
}

Result<std::string> AmqpCodec::EncodeProperties(const Message& message) {
  if (Status status = CheckBrokerHeaders(message); !status.ok()) return status;
  std::vector<amqp_table_entry_t> headers;
  const auto add = [&](std::string_view name, std::string_view value) {
    headers.push_back({AmqpBytes(name), {AMQP_FIELD_KIND_UTF8, {.bytes = AmqpBytes(value)}}});
  };
  std::optional<std::string_view> content_type;
  for (const auto& [name, value] : message.headers) {
    if (LowerHeaderName(name) == "content-type" && value.size() <= kAmqpShortStringBytesMax)
      content_type = value;
    // The library would truncate the length.
    if (name.size() > kAmqpShortStringBytesMax) return RefuseHeader(name, "has too long a name");
    add(name, value);
  }
  if (message.key) add("assent-key", *message.key);
  amqp_basic_properties_t properties{};
  properties._flags =
      AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_MESSAGE_ID_FLAG;
  properties.headers = {static_cast<int>(headers.size()), headers.data()};
  properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
  properties.message_id = AmqpBytes(message.row.id);
  if (content_type) {
    properties._flags |= AMQP_BASIC_CONTENT_TYPE_FLAG;
    properties.content_type = AmqpBytes(*content_type);
  }
  std::string payload =
      BigEndian(AMQP_BASIC_CLASS, 2) + BigEndian(0, 2) + BigEndian(message.payload.size(), 8);
  const int bytes = amqp_encode_properties(AMQP_BASIC_CLASS, &properties,
                                           {scratch_.size() - payload.size(), scratch_.data()});
  if (bytes < 0) {
    return InvalidArgument("the headers exceed a frame of " + std::to_string(scratch_.size()) +
                           " bytes");
  }
  return payload.append(scratch_, 0, bytes);
}

Result<std::string> AmqpCodec::EncodePublish(const Message& message, std::string_view exchange,
                                             std::string_view routing_key) {
  if (routing_key.size() > kAmqpShortStringBytesMax) {
    return InvalidArgument("the routing key exceeds 255 bytes");
  }
  const auto properties = EncodeProperties(message);
  if (!properties.ok()) return properties.status();
  amqp_basic_publish_t publish{
      .exchange = AmqpBytes(exchange), .routing_key = AmqpBytes(routing_key), .mandatory = 1};
  std::string frames = EncodeMethod(AMQP_BASIC_PUBLISH_METHOD, &publish).value();
  AppendAmqpFrame(AMQP_FRAME_HEADER, kAmqpChannel, *properties, frames);
  const std::string_view body = message.payload;
  for (size_t at = 0; at < body.size(); at += scratch_.size()) {
    AppendAmqpFrame(AMQP_FRAME_BODY, kAmqpChannel, body.substr(at, scratch_.size()), frames);
  }
  return frames;
}

Result<std::optional<amqp_frame_t>> AmqpCodec::Decode(std::string_view& input) {
  amqp_maybe_release_buffers(state_);
  while (!input.empty()) {
    amqp_frame_t frame{};
    const int bytes = amqp_handle_input(state_, AmqpBytes(input), &frame);
    if (bytes < 0) return Unavailable("the peer does not speak AMQP 0-9-1; check port and scheme");
    input.remove_prefix(bytes);
    if (frame.frame_type != 0) return std::optional(frame);
  }
  return std::optional<amqp_frame_t>();
}

}  // namespace assent::outbox
