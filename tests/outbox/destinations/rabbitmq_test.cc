// The RabbitMQ destination against peers that are not brokers, and its handling of confirms.
#include <gmock/gmock.h>
#include <poll.h>

#include <future>

#include "base/socket/sockets.h"
#include "outbox/destinations/amqp_confirms.h"
#include "tests/outbox/destinations/sample_batch.h"

namespace assent::outbox {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

class RabbitMqPeerTest : public ::testing::Test {
 protected:
  std::unique_ptr<Destination> Make(const std::string& scheme, Milliseconds timeout) {
    return MakeValid({.kind = "rabbitmq",
                      .url = scheme + "://127.0.0.1:" + std::to_string(listener_.port),
                      .user = "shop",
                      .secret = "hidden",
                      .timeout = timeout});
  }

  net::Fd AcceptClient() {
    pollfd polled{.fd = listener_.fd.get(), .events = POLLIN, .revents = 0};
    EXPECT_EQ(poll(&polled, 1, kLongTimeout.count()), 1);
    return net::Fd(accept(polled.fd, nullptr, nullptr));
  }

  net::ListeningSocket listener_ = net::Listen("listen", "127.0.0.1:0").value();
};

TEST_F(RabbitMqPeerTest, ASilentPeerTimesOut) {
  for (const char* scheme : {"amqp", "amqps"}) {
    const Sent sent = SendBatch(*Make(scheme, 100ms), SampleBatch(500));
    EXPECT_EQ(sent.kinds, std::string(500, 'U'));
    EXPECT_THAT(sent.receipts.back().detail, HasSubstr("timed out"));
  }
}

TEST_F(RabbitMqPeerTest, InterruptEndsThisSendAndLaterOnes) {
  for (const char* scheme : {"amqp", "amqps"}) {
    const auto rabbitmq = Make(scheme, kLongTimeout);
    auto sending =
        std::async(std::launch::async, [&] { return SendBatch(*rabbitmq, SampleBatch(1)); });
    const net::Fd client = AcceptClient();
    rabbitmq->Interrupt();
    EXPECT_THAT(sending.get().receipts[0].detail, HasSubstr("interrupted"));
    EXPECT_EQ(SendBatch(*rabbitmq, SampleBatch(1)).receipts[0].detail, "interrupted");
  }
}

TEST_F(RabbitMqPeerTest, AnotherProtocolIsNamed) {
  const auto rabbitmq = Make("amqp", kLongTimeout);
  auto sending =
      std::async(std::launch::async, [&] { return SendBatch(*rabbitmq, SampleBatch(1)); });
  const net::Fd client = AcceptClient();
  const std::string_view answer = "HTTP/1.1 400 Bad Request\r\n\r\n";
  EXPECT_EQ(write(client.get(), answer.data(), answer.size()), std::ssize(answer));
  EXPECT_THAT(sending.get().receipts[0].detail, HasSubstr("does not speak AMQP"));
}

TEST(AmqpConfirmsTest, SettlesConfirmsThatAreOutOfOrderOrCumulative) {
  const std::vector<Message> batch = SampleBatch(5);
  std::vector<Receipt> receipts(batch.size());
  AmqpConfirms confirms;
  for (size_t i = 0; i < batch.size(); ++i) confirms.Await(i + 1, batch[i], receipts[i]);
  const auto receive = [&](amqp_method_number_t method, auto fields) {
    return confirms.OnFrame({AMQP_FRAME_METHOD, kAmqpChannel, {.method = {method, &fields}}});
  };

  EXPECT_TRUE(receive(AMQP_BASIC_NACK_METHOD, amqp_basic_nack_t{.delivery_tag = 3}));
  EXPECT_FALSE(receive(AMQP_BASIC_ACK_METHOD, amqp_basic_ack_t{.delivery_tag = 3}));
  receive(AMQP_BASIC_RETURN_METHOD, amqp_basic_return_t{.reply_text = AmqpBytes("NO_ROUTE")});
  amqp_basic_properties_t returned{._flags = AMQP_BASIC_MESSAGE_ID_FLAG,
                                   .message_id = AmqpBytes("id-1")};
  confirms.OnFrame({AMQP_FRAME_HEADER,
                    kAmqpChannel,
                    {.properties = {.class_id = AMQP_BASIC_CLASS, .decoded = &returned}}});
  EXPECT_TRUE(receive(AMQP_BASIC_ACK_METHOD, amqp_basic_ack_t{.delivery_tag = 4, .multiple = 1}));

  EXPECT_EQ(KindsOf(receipts), "DRRDU");
  EXPECT_THAT(receipts[1].detail, HasSubstr("NO_ROUTE"));
  EXPECT_FALSE(confirms.empty());
}

}  // namespace
}  // namespace assent::outbox
