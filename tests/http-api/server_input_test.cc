// Unusual requests: encoded paths, ranges, compression, long input, and clients that disconnect.
#include <gmock/gmock.h>

#include <atomic>
#include <optional>

#include "base/http/compression.h"
#include "base/rpc/list_limits.h"
#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/server/transactions/calls.h"
#include "participant-agent/server/api/admission.h"
#include "tests/http-api/server_fixture.h"
#include "tests/support/network/raw_connection.h"
#include "tests/support/wait.h"

namespace assent::http_api {
namespace {

using test_support::WaitUntil;
using testing::HasSubstr;

TEST_F(ServerTest, PathIsSplitBeforeItIsDecoded) {
  std::string gid;
  branches_.execute = [&](const v1::ExecuteRequest& request, v1::ExecuteReply*) {
    gid = request.gid();
    return grpc::Status::OK;
  };
  Serve();
  EXPECT_THAT(Say("POST /v1/branches/a%2Fb+%252F%3f%C3%A4%0A/execute HTTP/1.1\r\n\r\n"),
              HasSubstr("200 OK"));
  EXPECT_EQ(gid, "a/b+%2F?\xC3\xA4\n");
  EXPECT_THAT(Say("POST /v1/branches/a%2Fexecute HTTP/1.1\r\n\r\n"), HasSubstr("404 Not Found"));
  EXPECT_THAT(Say("POST /v1/branches/%FF/execute HTTP/1.1\r\n\r\n"),
              HasSubstr("expected percent-encoded UTF-8"));
}

TEST_F(ServerTest, RangeIsIgnored) {
  Serve();
  for (const char* range : {"bytes=0-3", "bytes=9999-", "nonsense"}) {
    const auto answer =
        Client().Post("/v1/branches/g/execute", {{"Range", range}}, "{}", "application/json");
    EXPECT_EQ(answer->status, 200);
    EXPECT_EQ(answer->body, Execute("{}")->body);
  }
}

TEST_F(ServerTest, BrotliBodyIsBoundedByItsDecompressedSize) {
  using std::string_literals::operator""s;
  Serve();
  const auto post = [this](const std::string& body) {
    return Client().Post("/v1/branches/g/execute", {{"Content-Encoding", "br"}}, body,
                         "application/json");
  };
  // {"seq":7}, padded with spaces to the limit and to one byte more.
  const std::string fits =
      "\x5b\x9f\x86\x81\xdf\x71\x60\xc7\xc2\x23\xac\x0e\x92\xcf\x97\x22\x7b\x7d\x0d\x72\xa3\x33\xa7\xca\xe2\x4a\x91\xdf\x02\x81\xa1\xfc\x02\xb2\x12\x03"s;
  const std::string too_large =
      "\x5b\xa0\x86\x81\xdf\x71\x60\xc7\xc2\x23\xac\x0e\x92\xcf\x97\x22\x7b\x7d\x0d\x72\xa3\x33\xa7\xca\xe2\x4a\x91\xdf\x02\x81\xa3\xfc\x02\xb2\x12\x03"s;
  EXPECT_EQ(JsonOf(post(fits))["results"][0]["rows_affected"], 7);
  EXPECT_EQ(post(too_large)->status, 413);
  EXPECT_EQ(post(fits.substr(0, 10))->status, 400);
}

TEST_F(ServerTest, CompressedBodyIsBoundedByItsDecompressedSize) {
  Serve();
  const auto post = [this](const std::string& body) {
    return Client().Post("/v1/branches/g/execute", {{"Content-Encoding", "gzip"}}, body,
                         "application/json");
  };
  const std::string fits = "{\"seq\":7" + std::string(99'991, ' ') + "}";
  EXPECT_EQ(JsonOf(post(http::Gzip(fits)))["results"][0]["rows_affected"], 7);
  EXPECT_EQ(post(http::Gzip(fits + " "))->status, 413);
  EXPECT_EQ(post(http::Gzip(fits).substr(0, 50))->status, 400);
  EXPECT_EQ(post("{}")->status, 400);
}

TEST_F(ServerTest, RefusalsDoNotEchoLongInput) {
  Serve();
  const std::string text(7'000, '9');
  for (const std::string& body : {"{\"" + text + "\":1}", "{\"" + text, "{\"seq\":" + text + "}"}) {
    const auto answer = Execute(body);
    EXPECT_EQ(answer->status, 400);
    EXPECT_LT(answer->body.size(), 1'000u);
  }
  const std::string post = "POST /v1/branches HTTP/1.1\r\n";
  for (const std::string& head :
       {text + " /v1/branches HTTP/1.1", "POST /v1/branches?" + text + " HTTP/1.1",
        post + "Origin: " + text, post + "Content-Type: " + text,
        post + "User-Agent: Mozilla/5\r\nHost: x" + text}) {
    const std::string answer = Say(head + "\r\nContent-Length: 2\r\n\r\n{}");
    EXPECT_THAT(answer, HasSubstr("HTTP/1.1 4"));
    EXPECT_LT(answer.size(), 1'000u);
  }
}

TEST_F(ServerTest, ListsAreCountedWhileTheyAreParsed) {
  options_.body_bytes_max = 1 << 20;
  int parameters = 0;
  branches_.execute = [&](const v1::ExecuteRequest& request, v1::ExecuteReply*) {
    parameters = request.statements(1).parameters_size();
    return grpc::Status::OK;
  };
  Serve();
  std::string body = R"({"statements":[{"sql":"\""},{"parameters":[1)";
  for (size_t i = 1; i < agent::kParametersMax; ++i) body += ",\n1";
  EXPECT_EQ(Execute(body + "]}]}")->status, 200);
  EXPECT_EQ(parameters, 65'535);
  EXPECT_EQ(JsonOf(Execute(body + ",1,"))["detail"],
            "statements[1].parameters has too many entries, 65536 or more: send at most 65535");
}

TEST(ListLimitsTest, EqualThoseOfTheServices) {
  const std::pair<std::string, size_t> limits[] = {
      {"Statement.parameters", agent::kParametersMax},
      {"OpenRequest.statements", agent::kStatementsMax},
      {"ExecuteRequest.statements", agent::kStatementsMax},
      {"BeginRequest.branches", coordinator::kBranchesMax},
      {"BeginRequest.finished", coordinator::kFinishedMax},
      {"CommitRequest.tickets", coordinator::kTicketsMax},
      {"CommitRequest.finished", coordinator::kFinishedMax},
      {"ReportFinishedRequest.gids", coordinator::kFinishedMax},
      {"ReportFinishedRequest.unused", coordinator::kFinishedMax}};
  const auto* pool = google::protobuf::DescriptorPool::generated_pool();
  for (const auto& [name, limit] : limits) {
    EXPECT_EQ(rpc::EntriesMax(*pool->FindFieldByName("assent.v1." + name)), limit) << name;
  }
}

TEST_F(ServerTest, DisconnectCancelsTheCall) {
  std::atomic<bool> started = false;
  std::atomic<bool> cancelled = false;
  branches_.before_execute = [&](const grpc::ServerContext& context) {
    started = true;
    cancelled = WaitUntil([&] { return context.IsCancelled(); });
  };
  Serve();
  std::optional<test_support::RawConnection> connection(port_);
  connection->Say("POST /v1/branches/g/execute HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(WaitUntil([&] { return started.load(); }));
  connection.reset();
  EXPECT_TRUE(WaitUntil([&] { return cancelled.load(); }));
}

TEST_F(ServerTest, CompleteRequestRunsEvenIfTheClientDoesNotWait) {
  std::atomic<int> calls = 0;
  branches_.before_execute = [&](const grpc::ServerContext&) { ++calls; };
  Serve();
  for (int i = 0; i < 20; ++i) {
    test_support::RawConnection(port_).Say("POST /v1/branches/g/execute HTTP/1.1\r\n\r\n");
  }
  EXPECT_TRUE(WaitUntil([&] { return calls == 20; })) << calls;
}

TEST_F(ServerTest, DescriptionGivesTheWidthOfIntegers) {
  Serve();
  auto schemas = JsonOf(Client().Get("/v1/openapi.json"))["components"]["schemas"];
  EXPECT_EQ(schemas["StatementResult"]["properties"]["rows_affected"]["format"], "int64");
  EXPECT_EQ(schemas["Problem"]["properties"]["retry_delay_ms"]["format"], "int64") << "a uint32";
}

}  // namespace
}  // namespace assent::http_api
