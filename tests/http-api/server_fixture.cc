#include "tests/http-api/server_fixture.h"

#include <utility>

#include "participant-agent/server/api/http_calls.h"
#include "tests/support/network/raw_connection.h"
#include "tests/support/wait.h"

namespace assent::http_api {

ServerTest::ServerTest() {
  branches_.execute = [](const v1::ExecuteRequest& request, v1::ExecuteReply* reply) {
    reply->add_results()->set_rows_affected(request.seq());
    return grpc::Status::OK;
  };
  grpc::ServerBuilder builder;
  builder.RegisterService(&branches_);
  grpc_ = builder.BuildAndStart();
  options_ = {.program = "assent-agent",
              .option = "api_listen",
              .address = "127.0.0.1:" + std::to_string(port_),
              .body_bytes_max = 100'000,
              .routes = agent::HttpRoutes(),
              .channel = ChannelTo(*grpc_)};
}

ServerTest::~ServerTest() {
  if (server_) server_->RefuseCalls();
  grpc_->Shutdown(std::chrono::system_clock::now());
  server_.reset();
}

void ServerTest::Serve() {
  auto server = Server::Start(options_);
  ASSERT_TRUE(server.ok()) << server.status().ToString();
  server_ = std::move(*server);
}

httplib::Client ServerTest::Client() const {
  httplib::Client client("127.0.0.1", port_);
  client.set_read_timeout(test_support::kHangTimeout.count());
  client.set_write_timeout(test_support::kHangTimeout.count());
  return client;
}

httplib::Result ServerTest::Execute(const std::string& body) const {
  return Client().Post("/v1/branches/g/execute", body, "application/json");
}

std::string ServerTest::Say(const std::string& text) const {
  test_support::RawConnection connection(port_);
  connection.Say(text);  // It may close before the end.
  return connection.ReadAll();
}

nlohmann::json ServerTest::JsonOf(const httplib::Result& answer) {
  EXPECT_TRUE(answer) << httplib::to_string(answer.error());
  if (!answer) return {};
  EXPECT_EQ(answer->body.back(), '\n');
  return nlohmann::json::parse(answer->body, nullptr, /*allow_exceptions=*/false);
}

}  // namespace assent::http_api
