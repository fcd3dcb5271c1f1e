#include <gmock/gmock.h>

#include <functional>

#include "outbox/destinations/destination.h"
#include "tests/outbox/destinations/sample_tls.h"

namespace assent::outbox {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

const DestinationSettings kValidWebhook{.kind = "webhook",
                                        .url = "https://user:hidden@[::1]:8443/in?token=hidden",
                                        .secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"};
const DestinationSettings kValidKafka{.kind = "kafka",
                                      .brokers = {"localhost:9092", "[::1]:9092"},
                                      .topic = "shop.orders",
                                      .user = "shop",
                                      .sasl_mechanism = "PLAIN",
                                      .secret = "hidden"};
const DestinationSettings kValidRabbitMq{
    .kind = "rabbitmq", .url = "amqp://localhost/%2f", .user = "shop", .secret = "hidden"};

TEST(ValidateTest, AcceptsEachKind) {
  EXPECT_THAT(Validate(kValidWebhook), IsEmpty());
  EXPECT_THAT(Validate(kValidKafka), IsEmpty());
  EXPECT_THAT(Validate(kValidRabbitMq), IsEmpty());
}

TEST(ValidateTest, NamesEachProblemWithoutShowingSecrets) {
  using S = DestinationSettings;
  const struct {
    const char* expected;
    S settings;
    std::function<void(S&)> change;
  } cases[] = {
      {"kind is 'nats'", kValidWebhook, [](S& s) { s.kind = "nats"; }},
      {"url is ''", kValidWebhook, [](S& s) { s.url = ""; }},
      {"url is 'ftp://h/p'", kValidWebhook, [](S& s) { s.url = "ftp://u:hidden@h/p?hidden"; }},
      {"url is 'h/p'", kValidWebhook, [](S& s) { s.url = "u:hidden@h/p"; }},
      {"url is 'ftp://...'", kValidWebhook, [](S& s) { s.url = "ftp://u:hidden?hidden@h"; }},
      {"url is 'http:///p'", kValidWebhook, [](S& s) { s.url = "http:///p"; }},
      {"url is 'http://h:99999'", kValidWebhook, [](S& s) { s.url = "http://h:99999"; }},
      {"secret is missing", kValidWebhook, [](S& s) { s.secret = ""; }},
      {"secret is invalid", kValidWebhook, [](S& s) { s.secret.erase(0, 6); }},
      {"secret is invalid", kValidWebhook, [](S& s) { s.secret += "hidden!!"; }},
      {"at least 24 bytes", kValidWebhook, [](S& s) { s.secret = "whsec_hidden=="; }},
      {"concurrency is 0", kValidWebhook, [](S& s) { s.concurrency = 0; }},
      {"timeout is 0 ms", kValidWebhook, [](S& s) { s.timeout = {}; }},
      {"topic does not apply", kValidWebhook, [](S& s) { s.topic = "t"; }},
      {"tls_ca_file", kValidWebhook, [](S& s) { s.tls_ca_file = "no-such-file"; }},
      {"previous signing secret is", kValidWebhook, [](S& s) { s.previous_secret = "hidden"; }},
      {"keep one", kValidWebhook, [](S& s) { s.authorization = "Bearer hidden"; }},
      {"authorization is invalid", kValidWebhook,
       [](S& s) { s.url = "http://h", s.authorization = "hidden\r"; }},
      {"proxy is 'ftp://h'", kValidWebhook, [](S& s) { s.proxy = "ftp://u:hidden@h"; }},
      {"routes does not apply", kValidWebhook, [](S& s) { s.routes = {"a"}; }},
      {"routes contains 'a b*'", kValidKafka,
       [](S& s) {
         s.routes = {"*", "a b*"};
       }},
      {"routes contains 'a.*.b'", kValidRabbitMq, [](S& s) { s.routes = {"a.*.b"}; }},
      {"proxy does not apply", kValidKafka, [](S& s) { s.proxy = "http://h"; }},
      {"use 2000 to", kValidKafka, [](S& s) { s.timeout = Milliseconds(1999); }},
      {"brokers is empty", kValidKafka, [](S& s) { s.brokers = {}; }},
      {"contains 'h'", kValidKafka, [](S& s) { s.brokers = {"h"}; }},
      {"contains 'a,b:1'", kValidKafka, [](S& s) { s.brokers = {"a,b:1"}; }},
      {"topic is 'a b'", kValidKafka, [](S& s) { s.topic = "a b"; }},
      {"sasl_mechanism is ''", kValidKafka, [](S& s) { s.sasl_mechanism = ""; }},
      {"password is missing", kValidKafka, [](S& s) { s.secret = ""; }},
      {"set tls = true", kValidKafka, [](S& s) { s.tls_ca_file = "ca.pem"; }},
      {"use amqp://", kValidRabbitMq, [](S& s) { s.url = "http://h"; }},
      {"contains a user", kValidRabbitMq, [](S& s) { s.url = "amqp://u:hidden@h"; }},
      {"contains a query", kValidRabbitMq, [](S& s) { s.url += "?hidden"; }},
      {"user is missing", kValidRabbitMq, [](S& s) { s.user = ""; }},
      {"exchange has 256 bytes", kValidRabbitMq, [](S& s) { s.exchange.resize(256, 'x'); }},
      {"use an amqps URL", kValidRabbitMq, [](S& s) { s.tls_ca_file = "ca.pem"; }},
      {"tls does not apply", kValidRabbitMq, [](S& s) { s.tls = true; }},
  };
  for (auto row : cases) {
    row.change(row.settings);
    EXPECT_THAT(Validate(row.settings),
                ElementsAre(AllOf(HasSubstr(row.expected), Not(HasSubstr("hidden")))));
  }
}

TEST(ValidateTest, RoutesLimitTheRoutingKeyThatAMessageOrItsKeyChooses) {
  DestinationSettings settings = kValidRabbitMq;
  const Message by_key{.key = "payments"};
  const Message routed{.key = "payments", .route = "order.created"};
  EXPECT_TRUE(CheckFields(by_key, settings).ok() && CheckFields(routed, settings).ok());
  settings.routes = {"order.*"};
  EXPECT_THAT(CheckFields(by_key, settings).message(), HasSubstr("'payments' is not allowed"));
  EXPECT_TRUE(CheckFields(routed, settings).ok());
  settings.routes = {};
  settings.routing_key = "fixed";
  EXPECT_TRUE(CheckFields(by_key, settings).ok());
  EXPECT_FALSE(CheckFields(routed, settings).ok());
}

TEST(ValidateTest, AClientCertificateNeedsItsKeyButNoAuthority) {
  const SampleTls tls;
  DestinationSettings settings = kValidWebhook;
  settings.tls_cert_file = tls.cert_file;
  EXPECT_THAT(Validate(settings), ElementsAre(HasSubstr("without tls_key_file")));
  settings.tls_key_file = tls.key_file;
  EXPECT_THAT(Validate(settings), IsEmpty());
}

}  // namespace
}  // namespace assent::outbox
