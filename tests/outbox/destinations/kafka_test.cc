// The Kafka destination against librdkafka's mock cluster, which can inject errors.
#include <gmock/gmock.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <algorithm>

#include "outbox/destinations/kafka_log.h"
#include "tests/outbox/destinations/sample_batch.h"

namespace assent::outbox {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

class KafkaMockTest : public ::testing::Test {
 protected:
  KafkaMockTest() {
    rd_kafka_conf_t* conf = rd_kafka_conf_new();
    rd_kafka_conf_set_log_cb(conf, nullptr);
    client_ = rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0);
    cluster_ = rd_kafka_mock_cluster_new(client_, 1);
    rd_kafka_mock_topic_create(cluster_, "orders", 1, 1);
    settings_.brokers = {rd_kafka_mock_cluster_bootstraps(cluster_)};
  }
  ~KafkaMockTest() override {
    rd_kafka_mock_cluster_destroy(cluster_);
    rd_kafka_destroy(client_);
  }

  void FailNextProduce(rd_kafka_resp_err_t error) {
    constexpr int16_t kProduceRequest = 0;
    rd_kafka_mock_push_request_errors_array(cluster_, kProduceRequest, 1, &error);
  }

  int64_t StoredRecords() {
    rd_kafka_brokers_add(client_, settings_.brokers[0].c_str());
    int64_t low = 0, high = -1;
    rd_kafka_query_watermark_offsets(client_, "orders", 0, &low, &high, kLongTimeout.count());
    return high;
  }

  rd_kafka_t* client_;
  rd_kafka_mock_cluster_t* cluster_;
  DestinationSettings settings_{
      .name = "events", .kind = "kafka", .topic = "orders", .timeout = kLongTimeout};
};

TEST_F(KafkaMockTest, DeliversAllButAMessageWithAReservedHeader) {
  std::vector<Message> batch = SampleBatch(500);
  batch[1].headers = {{"Assent-Id", "forged"}};
  EXPECT_EQ(SendBatch(*MakeValid(settings_), batch).kinds, "DR" + std::string(498, 'D'));
  EXPECT_EQ(StoredRecords(), 499);
}

TEST_F(KafkaMockTest, RejectsOnlyARecordThatFailsAlone) {
  const auto kafka = MakeValid(settings_);
  for (const auto error :
       {RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, RD_KAFKA_RESP_ERR_INVALID_RECORD}) {
    FailNextProduce(error);
    EXPECT_EQ(SendBatch(*kafka, SampleBatch(5)).kinds, "DDDDD");
    FailNextProduce(error);
    const Sent sent = SendBatch(*kafka, SampleBatch(1));
    EXPECT_EQ(sent.kinds, "R");
    EXPECT_THAT(sent.receipts[0].detail, HasSubstr(rd_kafka_err2str(error)));
  }
  EXPECT_EQ(StoredRecords(), 10);
}

TEST_F(KafkaMockTest, RetriesATransientError) {
  FailNextProduce(RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(SendBatch(*MakeValid(settings_), SampleBatch(3)).kinds, "DDD");
  EXPECT_EQ(StoredRecords(), 3);
}

TEST_F(KafkaMockTest, RecoversFromAFatalErrorAndFromADenial) {
  const auto kafka = MakeValid(settings_);
  for (const auto error : {RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER,
                           RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED}) {
    FailNextProduce(error);
    EXPECT_EQ(SendBatch(*kafka, SampleBatch(1)).kinds, "U") << error;
    EXPECT_EQ(SendBatch(*kafka, SampleBatch(1)).kinds, "D") << error;
  }
}

TEST_F(KafkaMockTest, NothingStaysQueuedAfterAnOutage) {
  settings_.timeout = 2s;
  const auto kafka = MakeValid(settings_);
  rd_kafka_mock_broker_set_down(cluster_, 1);
  const Sent sent = SendBatch(*kafka, SampleBatch(500));
  EXPECT_EQ(sent.kinds, std::string(500, 'U'));
  EXPECT_THAT(sent.receipts[0].detail, HasSubstr(settings_.brokers[0]));
  rd_kafka_mock_broker_set_up(cluster_, 1);
  int attempts = 0;
  ASSERT_TRUE(test_support::WaitUntil([&] {
    ++attempts;
    return SendBatch(*kafka, SampleBatch(1)).kinds == "D";
  }));
  EXPECT_LE(StoredRecords(), attempts);
}

TEST_F(KafkaMockTest, AFailingRouteDelaysNoOtherMessage) {
  settings_.routes = {"orders.*"};
  rd_kafka_mock_topic_create(cluster_, "orders.leaderless", 1, 1);
  rd_kafka_mock_partition_set_leader(cluster_, "orders.leaderless", 0, -1);
  const Message hanging{.row = {9, "hanging"}, .key = "k", .route = "orders.leaderless"};
  const auto kafka = MakeValid(settings_);
  kafka->Start(hanging);
  std::vector<Message> batch = SampleBatch(3);
  batch[1].route = "orders";
  batch[2].route = "payments";
  EXPECT_EQ(SendBatch(*kafka, batch).kinds, "DDR");
  EXPECT_EQ(StoredRecords(), 2);
}

TEST(KafkaLogTest, WritesFiveLinesOfABurst) {
  KafkaLog log("events");
  ::testing::internal::CaptureStderr();
  for (int i = 0; i < 100; ++i) log.Write(3, "FAIL", "refused");
  const std::string output = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::ranges::count(output, '\n'), 5);
  EXPECT_THAT(output, HasSubstr("destination=events"));
}

}  // namespace
}  // namespace assent::outbox
