// The fields of assent_publish_message, and the upgrade that allows them.
#include "tests/outbox/store/fixture.h"

namespace assent::outbox {
namespace {

using ::testing::Pair;

const Registration kKafkaEvents{.name = "events",
                                .message_bytes_max = 99,
                                .kind = "kafka",
                                .routes = {"orders.*", "a(b)+\\[é 1]"}};

TEST_P(Outbox, TheFieldsOfAMessageAreKeptExactly) {
  Must(store_->Register(kKafkaEvents));
  const std::string id = "01234567-89ab-cdef-0123-456789abcdef";
  const Value headers = R"({"__TypeId__": "a.B", "ce.type": "c"})";
  EXPECT_EQ(
      app_->PublishMessage("k", Bytes{"\xff"}, {headers, "text/x; a=\"~\"", "orders.é🛒", id})
          .error,
      "");
  EXPECT_EQ(
      app_->PublishMessage("k", kNull, {kNull, kNull, kKafkaEvents.routes[1], kNull, true}).error,
      "");
  EXPECT_EQ(app_->PublishMessage(kNull, "", {}).error, "");
  const std::vector<Message> messages = Read();
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_EQ(messages[0].row.id, id);
  EXPECT_EQ(messages[0].payload, "\xff");
  EXPECT_EQ(messages[0].route, "orders.é🛒");
  EXPECT_THAT(messages[0].headers, ElementsAre(Pair("__TypeId__", "a.B"), Pair("ce.type", "c"),
                                               Pair("content-type", "text/x; a=\"~\"")));
  EXPECT_TRUE(messages[1].tombstone);
  EXPECT_EQ(messages[1].route, kKafkaEvents.routes[1]);
  EXPECT_THAT(messages[1].headers, IsEmpty());
  EXPECT_FALSE(messages[2].tombstone || messages[2].route);
  Must(store_->Register({"events", 99, false, "rabbitmq", {"*"}}));
  EXPECT_EQ(app_->PublishMessage("k", "p", {kNull, kNull, "\u2028any"}).error, "");
}

TEST_P(Outbox, InvalidFieldsAreRefused) {
  Must(store_->Register(kKafkaEvents));
  std::vector<std::pair<std::string, Values>> cases = {
      {"also in the headers", {R"({"a": "b", "Content-Type": "c"})", "d"}},
      {"is reserved", {R"({"assent-route": "payments"})"}},
      {"a tombstone needs", {kNull, kNull, kNull, kNull, true}}};
  for (const std::string& text : Strings{"", "a\nassent-route:b", "a\n", std::string(256, 'a')}) {
    cases.push_back({"invalid content type", {kNull, text}});
    cases.push_back({"invalid route", {kNull, kNull, text.empty() ? "" : "orders." + text}});
    cases.push_back({"invalid id", {kNull, kNull, kNull, text}});
  }
  cases.push_back({"invalid content type", {kNull, "é"}});
  cases.push_back({"invalid id", {kNull, kNull, kNull, "01234567-89AB-cdef-0123-456789abcdef"}});
  for (const char* route : {"orders", "ordersX", "Orders.a", "x.orders.a", "a(b)+\\[é 1]x",
                            "a(b)+\\[é 1]\u2028", "abb"})
    cases.push_back({"is not allowed", {kNull, kNull, route}});
  for (const auto& [says, fields] : cases) {
    const Reply reply = app_->PublishMessage("k", "p", fields);
    EXPECT_EQ(reply.state, "22023") << reply.error;
    EXPECT_THAT(reply.error, HasSubstr(says));
  }
  const Values tombstone = {kNull, kNull, kNull, kNull, true};
  EXPECT_THAT(app_->PublishMessage(kNull, kNull, tombstone).error, HasSubstr("needs a key"));
  EXPECT_THAT(app_->PublishMessage("k", kNull, {}).error, HasSubstr("the payload is NULL"));
  Must(store_->Register({.name = "events", .message_bytes_max = 99, .kind = "webhook"}));
  EXPECT_THAT(app_->PublishMessage("k", kNull, tombstone).error, HasSubstr("only Kafka"));
  EXPECT_THAT(app_->PublishMessage("k", "p", {kNull, kNull, "a"}).error, HasSubstr("not allowed"));
  EXPECT_EQ(app_->Run("SELECT COUNT(*) FROM #outbox"), "0");
}

TEST_P(Outbox, AnUpgradeEndsOlderSessionsAndAllowsFieldsAfterARegistration) {
  Downgrade();
  Must(store_->Register(kKafkaEvents));
  EXPECT_FALSE(Must(store_->IsCurrent()));
  EXPECT_FALSE(Must(store_->Survey()).at(0).lacks_kind);
  app_->Run(
      "INSERT INTO #outbox (created_ms, payload_bytes, destination, id, token, operation, action,"
      " headers, payload) VALUES (0, 1, 'events', 'i', 't', 'message', '', '', 'p')");
  AddBlocks("events", {BlockOf(Read().at(0), {})});
  Install(options_, Part::kOutbox);
  EXPECT_FALSE(store_->Read("events", {.rows_max = 1}).ok());

  store_ = OpenStore(options_);
  app_ = Connect(options_);
  EXPECT_EQ(Read().at(0).failures, 3);
  EXPECT_TRUE(Must(store_->Survey()).at(0).lacks_kind);
  EXPECT_THAT(app_->PublishMessage("k", "p", {kNull, "a/b"}).error,
              HasSubstr("upgrade its agents"));
  app_->Send("k", "without fields");
  Must(store_->Register(kKafkaEvents));
  EXPECT_EQ(app_->PublishMessage("k", "p", {kNull, "a/b"}).error, "");
}

TEST_P(Outbox, PublishersOfOneKeyDoNotFailUnderRepeatableRead) {
  app_->Send("k", "first");
  const auto late = Connect(options_);
  late->Run(postgres() ? "BEGIN ISOLATION LEVEL REPEATABLE READ" : "BEGIN");
  late->Run("SELECT COUNT(*) FROM #keys");
  app_->Send("k", "second");
  EXPECT_EQ(late->Publish("events", "k", "third").error, "");
  late->Run("COMMIT");
  EXPECT_THAT(Payloads(), ElementsAre("first", "second", "third"));
}

}  // namespace
}  // namespace assent::outbox
