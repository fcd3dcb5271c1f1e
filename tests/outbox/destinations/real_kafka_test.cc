// The Kafka destination against a real broker.
#include <gmock/gmock.h>
#include <librdkafka/rdkafka.h>

#include <map>

#include "tests/outbox/destinations/real_broker.h"
#include "tests/outbox/destinations/sample_batch.h"
#include "tests/outbox/destinations/sample_tls.h"

namespace assent::outbox {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

DestinationSettings KafkaSettings(const RealBroker& broker, const std::string& topic) {
  return {.name = "events",
          .kind = "kafka",
          .brokers = {"127.0.0.1:" + broker.port},
          .topic = topic,
          .timeout = kLongTimeout};
}

class RealKafkaTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { broker_.emplace("Kafka", json::object()); }
  static void TearDownTestSuite() { broker_.reset(); }

  void CreateTopic(int partitions, const json& config = json::object()) {
    broker_->Call("create_topic", topic_, partitions, config);
  }
  json Read() { return broker_->Call("read", topic_); }
  static bool Delivers(Destination& kafka) {
    return test_support::WaitUntil([&] { return SendBatch(kafka, SampleBatch(1)).kinds == "D"; });
  }

  static inline std::optional<RealBroker> broker_;
  const std::string topic_ = ::testing::UnitTest::GetInstance()->current_test_info()->name();
  DestinationSettings settings_ = KafkaSettings(*broker_, topic_);
};

TEST_F(RealKafkaTest, StoresKeyHeadersAndPayload) {
  CreateTopic(1);
  std::vector<Message> batch = SampleBatch(500);
  batch[0].headers = {{"traceparent", "00-1"}};
  batch[1].key.reset();
  batch[2].key = batch[2].payload = "";
  batch[3].payload.assign(1'020'000, 'x');  // Above librdkafka's default limit.
  ASSERT_EQ(SendBatch(*MakeValid(settings_), batch).kinds, std::string(500, 'D'));
  const json records = Read();
  ASSERT_EQ(records.size(), batch.size());
  for (size_t i = 0; i < batch.size(); ++i) {
    EXPECT_EQ(records[i]["id"], batch[i].row.id);
    EXPECT_EQ(records[i]["key"], batch[i].key ? json(*batch[i].key) : json());
    EXPECT_TRUE(records[i]["payload"] == batch[i].payload) << i;
  }
  EXPECT_EQ(records[0]["headers"], json({{"traceparent", "00-1"}, {"assent-id", "id-0"}}));
}

TEST_F(RealKafkaTest, PartitionsLikeJava) {
  CreateTopic(7);
  // The results of Utils.murmur2 in kafka-clients.
  const std::map<std::string, int32_t> hashes = {
      {"21", -973932308}, {"foobar", -790332482}, {"abc", 479470107}};
  std::vector<Message> batch;
  for (const auto& [key, hash] : hashes) batch.push_back({.row = {0, key}, .key = key});
  ASSERT_EQ(SendBatch(*MakeValid(settings_), batch).kinds, "DDD");
  const json records = Read();
  ASSERT_EQ(records.size(), hashes.size());
  for (const json& record : records) {
    EXPECT_EQ(record["partition"], (hashes.at(record["key"]) & 0x7fffffff) % 7);
  }
}

TEST_F(RealKafkaTest, RejectsOnlyTheRefusedRecords) {
  CreateTopic(2, {{"max.message.bytes", "2000"}, {"cleanup.policy", "compact"}});
  std::vector<Message> batch = SampleBatch(200);
  batch[7].payload.assign(3000, 'x');
  batch[150].key.reset();  // Invalid in a compacted topic.
  std::string expected(200, 'D');
  expected[7] = expected[150] = 'R';
  const Sent sent = SendBatch(*MakeValid(settings_), batch);
  EXPECT_EQ(sent.kinds, expected) << sent.receipts.back().detail;
  EXPECT_THAT(sent.receipts[7].detail, HasSubstr("too large"));
  EXPECT_THAT(sent.receipts[150].detail, HasSubstr("validate"));
  EXPECT_EQ(Read().size(), 198u);
}

TEST_F(RealKafkaTest, AnUnknownTopicIsUnavailableUntilItIsCreated) {
  settings_.timeout = 10s;
  const auto kafka = MakeValid(settings_);
  const Sent sent = SendBatch(*kafka, SampleBatch(3));
  EXPECT_EQ(sent.kinds, "UUU");
  EXPECT_THAT(sent.receipts[0].detail, HasSubstr("Unknown topic"));
  CreateTopic(1);
  EXPECT_EQ(SendBatch(*kafka, SampleBatch(1)).kinds, "D");
  EXPECT_EQ(Read().size(), 1u);
}

TEST_F(RealKafkaTest, AnUnknownTopicOfARouteRejectsOnlyItsMessage) {
  CreateTopic(1);
  settings_.timeout = 20s;
  settings_.routes = {"missing"};
  std::vector<Message> batch = SampleBatch(3);
  batch[1].route = "missing";
  const Sent sent = SendBatch(*MakeValid(settings_), batch);
  EXPECT_EQ(sent.kinds, "DRD");
  EXPECT_THAT(sent.receipts[1].detail, HasSubstr("topic missing"));
}

TEST_F(RealKafkaTest, AFrozenBrokerTimesOut) {
  CreateTopic(1);
  settings_.timeout = 2s;
  const auto kafka = MakeValid(settings_);
  ASSERT_TRUE(Delivers(*kafka));
  std::vector<Message> batch = SampleBatch(100);
  for (Message& message : batch) message.payload.resize(500'000, 'x');
  broker_->Call("freeze");
  const Sent sent = SendBatch(*kafka, batch);
  broker_->Call("thaw");
  EXPECT_EQ(sent.kinds, std::string(100, 'U'));
  EXPECT_TRUE(Delivers(*kafka));
}

TEST_F(RealKafkaTest, SurvivesAKill) {
  CreateTopic(1);
  settings_.timeout = 3s;
  const auto kafka = MakeValid(settings_);
  const auto idle = MakeValid(KafkaSettings(*broker_, topic_));
  ASSERT_EQ(SendBatch(*idle, {{.row = {0, "before"}}}).kinds, "D");
  ASSERT_TRUE(Delivers(*kafka));
  broker_->Call("kill");
  EXPECT_EQ(SendBatch(*kafka, {{.row = {0, "during"}}}).kinds, "U");
  broker_->Call("start");
  EXPECT_EQ(SendBatch(*idle, SampleBatch(1)).kinds, "D");
  EXPECT_TRUE(Delivers(*kafka));
  const json records = Read();
  EXPECT_EQ(records.at(0)["id"], "before");
  EXPECT_THAT(records.dump(), Not(HasSubstr("during")));
}

TEST(RealKafkaSecurityTest, VerifiesTlsAndLogsIn) {
  const SampleTls tls;
  RealBroker broker(
      "Kafka", {{"tls", {tls.cert_file, tls.key_file, tls.ca_file}}, {"sasl", true}, {"major", 3}});
  broker.Call("create_topic", "orders");
  DestinationSettings valid = KafkaSettings(broker, "orders");
  valid.tls = true;
  tls.Apply(valid);
  valid.user = "assent";
  valid.secret = "broker-password";
  for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"}) {
    valid.sasl_mechanism = mechanism;
    const Sent sent = SendBatch(*MakeValid(valid), SampleBatch(1));
    EXPECT_EQ(sent.kinds, "D") << mechanism << ": " << sent.receipts[0].detail;
  }

  const auto expect_failure = [&](const std::string& detail, const auto& change) {
    DestinationSettings settings = valid;
    settings.timeout = 5s;
    change(settings);
    const Sent sent = SendBatch(*MakeValid(settings), SampleBatch(1));
    EXPECT_EQ(sent.kinds, "U") << detail;
    EXPECT_THAT(sent.receipts[0].detail, HasSubstr(detail));
    EXPECT_THAT(sent.receipts[0].detail, Not(HasSubstr(settings.secret)));
  };
  expect_failure("Authentication failed", [](auto& s) { s.secret = "hidden"; });
  expect_failure("verify failed", [&](auto& s) { s.tls_ca_file = tls.other_ca_file; });
  expect_failure("verify failed", [&](auto& s) { s.tls_ca_file = ""; });
  expect_failure("localhost", [&](auto& s) { s.brokers = {"localhost:" + broker.port}; });
  expect_failure(broker.port, [](auto& s) { s.tls_cert_file = s.tls_key_file = ""; });
  EXPECT_EQ(broker.Call("read", "orders").size(), 3u);
}

TEST(RealKafkaSecurityTest, ScramWithKafka4WorksOrNamesTheRequiredLibrary) {
  RealBroker broker("Kafka", {{"sasl", true}});
  broker.Call("create_topic", "orders");
  DestinationSettings settings = KafkaSettings(broker, "orders");
  settings.user = "assent";
  settings.secret = "broker-password";
  settings.sasl_mechanism = "PLAIN";
  EXPECT_EQ(SendBatch(*MakeValid(settings), SampleBatch(1)).kinds, "D");
  settings.sasl_mechanism = "SCRAM-SHA-512";
  settings.timeout = 10s;
  const Sent sent = SendBatch(*MakeValid(settings), SampleBatch(1));
  if (rd_kafka_version() >= 0x02060100) {
    EXPECT_EQ(sent.kinds, "D");
  } else {
    EXPECT_THAT(sent.receipts[0].detail, HasSubstr("needs librdkafka 2.6.1"));
  }
}

}  // namespace
}  // namespace assent::outbox
