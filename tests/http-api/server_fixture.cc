#include "tests/http-api/server_fixture.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <utility>

#include "participant-agent/server/http_calls.h"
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
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port_);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
  (void)!send(socket, text.data(), text.size(), MSG_NOSIGNAL);  // It may close before the end.
  std::string all;
  char buffer[4096];
  for (ssize_t got = 0; (got = recv(socket, buffer, sizeof buffer, 0)) > 0;) {
    all.append(buffer, static_cast<size_t>(got));
  }
  close(socket);
  return all;
}

nlohmann::json ServerTest::JsonOf(const httplib::Result& answer) {
  EXPECT_TRUE(answer) << httplib::to_string(answer.error());
  if (!answer) return {};
  EXPECT_EQ(answer->body.back(), '\n');
  return nlohmann::json::parse(answer->body, nullptr, /*allow_exceptions=*/false);
}

}  // namespace assent::http_api
