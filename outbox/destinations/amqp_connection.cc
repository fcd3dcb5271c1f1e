#include "outbox/destinations/amqp_connection.h"

#include <iterator>

#include "base/concat.h"
#include "base/visible.h"
#include "outbox/destinations/amqp_confirms.h"
#include "outbox/destinations/url.h"

namespace assent::outbox {

AmqpConnection::~AmqpConnection() {
  if (!open_ || blocked_) return;
  // Spares the broker's log a warning. A healthy broker answers at once.
  amqp_connection_close_t close{.reply_code = AMQP_REPLY_SUCCESS};
  if (!Queue(AMQP_CONNECTION_CLOSE_METHOD, &close).ok()) return;
  (void)Expect(AMQP_CONNECTION_CLOSE_OK_METHOD,
               std::chrono::steady_clock::now() + Milliseconds(100));
}

Status AmqpConnection::Open() {
  const Url url = ParseUrl(settings_.url).value();
  std::optional<tls::TlsFiles> tls;
  if (url.scheme == "amqps") {
    tls = tls::TlsFiles{settings_.tls_ca_file, settings_.tls_cert_file, settings_.tls_key_file};
  }
  const std::string port = !url.port.empty() ? url.port : tls ? "5671" : "5672";
  const Deadline deadline = NextDeadline();
  Status status = socket_.Connect(url.host, port, tls, deadline);
  if (status.ok()) status = LogIn(url.path == "/" ? "/" : url.path.substr(1), deadline);
  open_ = status.ok();
  if (open_) return status;
  return Unavailable(Concat({"connecting to ", url.host, " port ", port, ": ", status.message()}));
}

Status AmqpConnection::LogIn(const std::string& vhost, Deadline deadline) {
  socket_.Queue({"AMQP\0\0\x09\x01", 8});
  if (auto start = Expect(AMQP_CONNECTION_START_METHOD, deadline); !start.ok()) {
    return start.status();
  }

  // Without these, the broker reports neither a failed login nor an alarm.
  amqp_table_entry_t capabilities[] = {
      {AmqpBytes("authentication_failure_close"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}},
      {AmqpBytes("connection.blocked"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}}};
  amqp_table_entry_t properties[] = {
      {AmqpBytes("product"), {AMQP_FIELD_KIND_UTF8, {.bytes = AmqpBytes("assent-agent")}}},
      {AmqpBytes("connection_name"), {AMQP_FIELD_KIND_UTF8, {.bytes = AmqpBytes(settings_.name)}}},
      {AmqpBytes("capabilities"),
       {AMQP_FIELD_KIND_TABLE, {.table = {std::size(capabilities), capabilities}}}}};
  const std::string login = '\0' + settings_.user + '\0' + settings_.secret;
  amqp_connection_start_ok_t start_ok{.client_properties = {std::size(properties), properties},
                                      .mechanism = AmqpBytes("PLAIN"),
                                      .response = AmqpBytes(login),
                                      .locale = AmqpBytes("en_US")};
  if (Status status = Queue(AMQP_CONNECTION_START_OK_METHOD, &start_ok); !status.ok())
    return status;
  const auto tune = Expect(AMQP_CONNECTION_TUNE_METHOD, deadline);
  if (!tune.ok()) return tune.status();

  amqp_connection_tune_ok_t tune_ok{
      .channel_max = kAmqpChannel,
      .frame_max = codec_.Tune(static_cast<amqp_connection_tune_t*>(*tune)->frame_max),
      .heartbeat = 0};
  amqp_connection_open_t open{.virtual_host = AmqpBytes(vhost)};
  Status status = Queue(AMQP_CONNECTION_TUNE_OK_METHOD, &tune_ok);
  if (status.ok()) status = Queue(AMQP_CONNECTION_OPEN_METHOD, &open);
  return status.ok() ? Expect(AMQP_CONNECTION_OPEN_OK_METHOD, deadline).status() : status;
}

Status AmqpConnection::OpenChannel(Deadline deadline) {
  amqp_channel_open_t open{};
  amqp_confirm_select_t select{};
  Status status = Queue(AMQP_CHANNEL_OPEN_METHOD, &open);
  if (status.ok()) status = Expect(AMQP_CHANNEL_OPEN_OK_METHOD, deadline).status();
  if (status.ok()) status = Queue(AMQP_CONFIRM_SELECT_METHOD, &select);
  if (status.ok()) status = Expect(AMQP_CONFIRM_SELECT_OK_METHOD, deadline).status();
  channel_open_ = status.ok();
  last_tag_ = 0;
  return status.ok() ? status : Unavailable("opening a channel: " + status.message());
}

Status AmqpConnection::Publish(std::span<const Publication> batch) {
  constexpr size_t kQueuedBytesMax = 64 << 10;  // Keeps a batch from being copied as a whole.
  Deadline deadline = NextDeadline();
  if (!channel_open_) {
    if (Status status = OpenChannel(deadline); !status.ok()) return status;
  }
  AmqpConfirms confirms;
  while (true) {
    for (; !batch.empty() && socket_.queued_bytes() < kQueuedBytesMax; batch = batch.subspan(1)) {
      const auto [message, receipt] = batch.front();
      const bool by_key = settings_.routing_key.empty() && message->key;
      const Status allowed = CheckFields(*message, settings_);
      const auto frames =
          allowed.ok()
              ? codec_.EncodePublish(
                    *message, settings_.exchange,
                    message->route.value_or(by_key ? *message->key : settings_.routing_key))
              : allowed;
      if (frames.ok()) {
        socket_.Queue(*frames);
        confirms.Await(++last_tag_, *message, *receipt);
      } else {
        *receipt = {Receipt::Kind::kRejected, frames.status().message()};
      }
    }
    if (batch.empty() && confirms.empty()) return Ok();
    const auto frame = Advance(deadline);
    if (frame.status().code() == Code::kDeadlineExceeded) {
      return DeadlineExceeded("timed out waiting for the broker's confirm");
    }
    if (!frame.ok()) return frame.status();
    if (*frame && confirms.OnFrame(**frame)) deadline = NextDeadline();
  }
}

Status AmqpConnection::Poll() {
  const Deadline deadline = NextDeadline();
  while (std::chrono::steady_clock::now() < deadline) {
    const auto frame = Advance(BrokerSocket::kNoWait);
    if (!frame.ok())
      return frame.status().code() == Code::kDeadlineExceeded ? Ok() : frame.status();
  }
  return Unavailable("the broker does not stop sending");
}

Status AmqpConnection::Queue(amqp_method_number_t method, void* fields) {
  const auto frame = codec_.EncodeMethod(method, fields);
  if (frame.ok()) socket_.Queue(*frame);
  return frame.status();
}

Result<void*> AmqpConnection::Expect(amqp_method_number_t expected, Deadline deadline) {
  while (true) {
    const auto frame = Advance(deadline);
    if (!frame.ok()) return frame.status();
    if (*frame && (*frame)->frame_type == AMQP_FRAME_METHOD &&
        (*frame)->payload.method.id == expected) {
      return (*frame)->payload.method.decoded;
    }
  }
}

Result<std::optional<amqp_frame_t>> AmqpConnection::Advance(Deadline deadline) {
  if (undecoded_.empty()) {
    input_.clear();
    if (Status status = socket_.Transfer(input_, deadline); !status.ok()) return status;
    undecoded_ = input_;
  }
  auto frame = codec_.Decode(undecoded_);
  if (frame.ok() && *frame && (*frame)->frame_type == AMQP_FRAME_METHOD) {
    if (Status status = OnMethod((*frame)->payload.method); !status.ok()) return status;
  }
  return frame;
}

Status AmqpConnection::OnMethod(const amqp_method_t& method) {
  if (method.id == AMQP_CONNECTION_BLOCKED_METHOD) {
    blocked_ = Visible(AmqpText(static_cast<amqp_connection_blocked_t*>(method.decoded)->reason));
  } else if (method.id == AMQP_CONNECTION_UNBLOCKED_METHOD) {
    blocked_.reset();
  } else if (method.id == AMQP_CONNECTION_CLOSE_METHOD) {
    open_ = false;
    const auto& close = *static_cast<amqp_connection_close_t*>(method.decoded);
    return Unavailable("the broker closed the connection: " + Visible(AmqpText(close.reply_text)));
  } else if (method.id == AMQP_CHANNEL_CLOSE_METHOD) {
    channel_open_ = false;
    amqp_channel_close_ok_t close_ok{};
    if (Status status = Queue(AMQP_CHANNEL_CLOSE_OK_METHOD, &close_ok); !status.ok()) return status;
    const auto& close = *static_cast<amqp_channel_close_t*>(method.decoded);
    const bool of_message =
        close.reply_code == AMQP_PRECONDITION_FAILED || close.reply_code == AMQP_CONTENT_TOO_LARGE;
    return Status(of_message ? Code::kInvalidArgument : Code::kUnavailable,
                  "the broker closed the channel: " + Visible(AmqpText(close.reply_text)));
  }
  return Ok();
}

}  // namespace assent::outbox
