// The real servers with 1,000 slow connections on each port, and with oversized requests.
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <sys/resource.h>

#include <fstream>
#include <future>
#include <iostream>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/direct/calls.h"
#include "base/direct/dial.h"
#include "base/rpc/credentials.h"
#include "base/rpc/dial.h"
#include "base/socket/descriptors.h"
#include "tests/support/cluster/assent_processes.h"
#include "tests/support/monitoring/scrape.h"
#include "tests/support/network/raw_connection.h"
#include "tests/support/process/memory_in_use.h"
#include "tests/support/wait.h"

namespace assent::system_tests {
namespace {

using std::chrono::steady_clock;
using test_support::RawConnection;
using testing::HasSubstr;

uint16_t PortOf(const std::string& endpoint) {
  return static_cast<uint16_t>(std::stoi(endpoint.substr(endpoint.rfind(':') + 1)));
}

// One node of a group, so that it has a peer port, and an agent. Neither needs a quorum or a
// database.
class PortLimitsTest : public testing::Test {
 protected:
  void Start(bool tls) {
    const auto paths = [tls](const char* name) {
      return tls ? test_support::PathsOf(test_support::TestCertificates(), name)
                 : test_support::TlsPaths{};
    };
    client_ = paths("client");
    node_ = std::move(
        test_support::AssentdProcess::CreateGroup(
            dir_, {.settings = test_support::TlsSettings(paths("node")), .http_calls = true}, 3)
            .value()
            .front());
    test_support::AgentOptions agent{.coordinators = {node_->endpoint()},
                                     .resources = {{.kind = "postgresql"}},
                                     .settings = test_support::TlsSettings(paths("agent")),
                                     .http_calls = true};
    adapters::ConnectOptions& absent = agent.resources.front().connect;
    absent.resource = absent.database = absent.user = "absent";
    absent.host = "127.0.0.1";
    absent.port = test_support::PickFreePort();
    agent.settings["voter_listen"] = test_support::TomlString(voter_);
    agent_ = test_support::AgentProcess::Create(dir_, agent).value();
    ASSERT_TRUE(node_->Launch().ok() && agent_->Launch().ok());
    ASSERT_TRUE(test_support::WaitUntil([&] {
      return Get(node_->api_endpoint(), "/").ok() && Get(node_->http_endpoint(), "/").ok() &&
             Get(agent_->http_endpoint(), "/").ok();
    })) << node_->Log()
        << agent_->Log();
  }

  Result<test_support::HttpAnswer> Get(const std::string& endpoint, const std::string& path) const {
    return test_support::HttpGet(endpoint, path,
                                 {client_.ca_file, client_.cert_file, client_.key_file});
  }

  std::shared_ptr<grpc::Channel> Connect(const std::string& endpoint) const {
    const tls::TlsFiles files{
        .ca_file = client_.ca_file, .cert_file = client_.cert_file, .key_file = client_.key_file};
    return grpc::CreateCustomChannel(endpoint, rpc::ChannelCredentials(files).value(),
                                     rpc::DialArguments(endpoint));
  }

  // On a new connection.
  grpc::Status Call(const std::string& endpoint, const std::string& method,
                    const std::string& encoded) const {
    grpc::GenericStub stub(Connect(endpoint));
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + test_support::kHangTimeout);
    const grpc::Slice slice(encoded);
    const grpc::ByteBuffer request(&slice, 1);
    grpc::ByteBuffer reply;
    const auto done = std::make_shared<std::promise<grpc::Status>>();
    stub.UnaryCall(&context, method, {}, &request, &reply,
                   [done](const grpc::Status& status) { done->set_value(status); });
    return done->get_future().get();
  }

  test_support::TempDir dir_;
  test_support::TlsPaths client_;
  const std::string voter_ = "127.0.0.1:" + std::to_string(test_support::PickFreePort());
  std::unique_ptr<test_support::AssentdProcess> node_;
  std::unique_ptr<test_support::AgentProcess> agent_;
};

// The parameters: TLS, and the servers' limit on open files.
class SlowConnectionsTest : public PortLimitsTest,
                            public testing::WithParamInterface<std::tuple<bool, rlim_t>> {
 protected:
  void SetUp() override {
    net::RaiseDescriptorLimit();
    if (sysconf(_SC_OPEN_MAX) < 16'384) GTEST_SKIP() << "needs ulimit -n 16384";
    const auto [tls, files] = GetParam();
    ASSERT_NO_FATAL_FAILURE(Start(tls));
    const rlimit limit{files, files};
    for (const pid_t pid : {node_->pid(), agent_->pid()})
      ASSERT_EQ(prlimit(pid, RLIMIT_NOFILE, &limit, nullptr), 0);
    // Keeps low numbers free for cpp-httplib, which uses select().
    std::vector<net::Fd> low;
    while (low.size() < 100) low.emplace_back(dup(STDERR_FILENO));
    const std::string openings[] = {"", tls ? "\x16\x03\x01" : "P", {direct::kFirstByte}};
    // http_listen has the shortest idle timeout, so its connections come last.
    for (const std::string& endpoint :
         {node_->api_endpoint(), agent_->api_endpoint(), voter_, node_->peer_endpoint(),
          node_->endpoint(), agent_->endpoint(), node_->http_endpoint(), agent_->http_endpoint()}) {
      for (int i = 0; i < 1'000; ++i) slow_.emplace_back(PortOf(endpoint)).Say(openings[i % 3]);
    }
  }

  // Returns the duration of the slowest check.
  steady_clock::duration CheckEveryPort() {
    steady_clock::duration slowest{};
    auto since = steady_clock::now();
    const auto lap = [&] {
      const auto now = steady_clock::now();
      slowest = std::max(slowest, now - std::exchange(since, now));
    };
    const auto expect = [&](const std::string& endpoint, const char* path, const char* text) {
      const auto answer = Get(endpoint, path);
      lap();
      EXPECT_THAT(answer.ok() ? answer->body : answer.status().message(), HasSubstr(text));
    };
    expect(agent_->http_endpoint(), "/healthz", "serving");
    expect(node_->http_endpoint(), "/healthz", "serving");
    expect(agent_->api_endpoint(), "/v1/openapi.json", "schemas");
    expect(node_->api_endpoint(), "/v1/openapi.json", "schemas");
    for (const std::string& endpoint : {node_->endpoint(), agent_->endpoint(), voter_}) {
      const grpc::Status status = Call(endpoint, "/grpc.health.v1.Health/Check", "");
      lap();
      EXPECT_TRUE(status.ok()) << endpoint << ": " << status.error_message();
    }
    return slowest;
  }

  std::vector<RawConnection> slow_;
};

TEST_P(SlowConnectionsTest, HealthChecksAreAnswered) { CheckEveryPort(); }

TEST_P(SlowConnectionsTest, PerfHealthChecksTakeLessThanASecond) {
  const std::chrono::duration<double> slowest = CheckEveryPort();
  std::cout << "slowest check: " << slowest.count() << " s\n";
  EXPECT_LT(slowest.count(), 1.0);
}

INSTANTIATE_TEST_SUITE_P(Ports, SlowConnectionsTest,
                         testing::Combine(testing::Bool(), testing::Values(1'024, 16'384)));

class RefusalMemoryTest : public PortLimitsTest {
 protected:
  static constexpr size_t kBytes = 3 << 20;

  void SetUp() override { Start(/*tls=*/false); }

  static std::string Repeated(const std::string& part, size_t bytes = kBytes) {
    std::string all;
    while (all.size() < bytes) all += part;
    return all;
  }

  // `send` sends kBytes to `server` and returns the refusal.
  static void ExpectCheap(const test_support::ServerProcess& server, const std::string& expected,
                          const std::function<std::string()>& send) {
    std::ofstream("/proc/" + std::to_string(server.pid()) + "/clear_refs")
        << 5;  // Resets the peak.
    const auto before = static_cast<double>(test_support::MemoryPeak(server.pid()));
    const std::string refusal = send();
    const double factor =
        (static_cast<double>(test_support::MemoryPeak(server.pid())) - before) / kBytes;
    std::cout << expected << ": " << factor << " times the request\n";
    EXPECT_THAT(refusal.substr(0, 2'000), HasSubstr(expected));
    EXPECT_LT(refusal.size(), 2'000u);
    EXPECT_LE(factor, 10) << expected;
  }

  template <typename Server>
  static void Post(const Server& server, const std::string& path, const std::string& body,
                   const std::string& expected) {
    ExpectCheap(server, expected, [&] {
      RawConnection connection(PortOf(server.api_endpoint()));
      connection.Say("POST " + path +
                     " HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: " +
                     std::to_string(body.size()) + "\r\n\r\n" + body);
      return connection.ReadAll();
    });
  }

  // Empty entries of the list with this field number, encoded.
  static std::string Entries(int field) {
    return Repeated({static_cast<char>(field << 3 | 2), '\0'});
  }
};

TEST_F(RefusalMemoryTest, Json) {
  const std::string begin = "/v1/transactions";
  Post(*node_, begin, "{\"branches\":[" + Repeated("{},") + "{}]}", "branches has too many");
  Post(*node_, begin, "{\"" + Repeated("x") + "\":1}", "has no field");
  Post(*node_, begin, "{\"label\":\"" + Repeated("x") + "\"}", "label has");
  Post(*node_, begin, "{\"label\":\"" + Repeated("x"), "missing closing quote");
  Post(*node_, begin, "{" + Repeated("\n") + "x", "invalid literal");
  Post(*node_, "/v1/questions", "{\"resources\":[" + Repeated("\"\",") + "\"\"]}",
       "resources has too many");
  const std::string statement = "{\"parameters\":[" + Repeated("1,", kBytes / 105) + "1]},";
  Post(*agent_, "/v1/branches", "{\"statements\":[" + Repeated(statement) + "{}]}",
       "statements has too many");
}

TEST_F(RefusalMemoryTest, Grpc) {
  const auto call = [&](const test_support::ServerProcess& server, const std::string& endpoint,
                        const std::string& method, int field, const char* expected) {
    ExpectCheap(server, expected, [&] {
      const grpc::Status status = Call(endpoint, "/assent.v1." + method, Entries(field));
      EXPECT_EQ(status.error_code(), grpc::INVALID_ARGUMENT) << method;
      return status.error_message();
    });
  };
  call(*node_, node_->endpoint(), "TransactionService/Begin", 4, "branches has too many");
  call(*node_, node_->endpoint(), "TransactionService/Converse", 1, "calls has too many");
  call(*node_, node_->endpoint(), "AdminService/Ask", 2, "resources has too many");
  call(*node_, node_->endpoint(), "LockService/ListLocks", 15, "not a valid");
  call(*agent_, agent_->endpoint(), "BranchService/Open", 7, "statements has too many");
  call(*agent_, agent_->endpoint(), "BranchService/ExecuteStream", 3, "statements has too many");
  call(*agent_, voter_, "VoterService/Ask", 1, "requests has too many");
}

TEST_F(RefusalMemoryTest, DirectConnections) {
  const auto call = [&](const auto& server, v1::DirectPurpose purpose, direct::Kind kind,
                        const direct::Message& request) {
    direct::Target target{.endpoint = server.endpoint()};
    target.request.set_purpose(purpose);
    const auto calls = std::make_shared<direct::Calls>(
        direct::Dial().Run(Connect(target.endpoint), target).value());
    ExpectCheap(server, "has too many", [&] {
      v1::ClientAnswer answer;
      return direct::Calls::Call(calls, kind, request)
          .Await(&answer, steady_clock::now() + test_support::kHangTimeout)
          .error_message();
    });
  };
  // Unknown fields let the test send a long list without building it.
  const auto nested = [](int outer, int list) {
    v1::DirectOffer carrier;
    carrier.GetReflection()->MutableUnknownFields(&carrier)->AddLengthDelimited(outer,
                                                                                Entries(list));
    return carrier;
  };
  call(*node_, v1::DIRECT_PURPOSE_TRANSACTIONS, direct::Kind::kMessage,
       nested(v1::ClientCall::kBeginFieldNumber, 4));
  call(*agent_, v1::DIRECT_PURPOSE_BRANCHES, direct::Kind::kOpen, nested(7, 2));
}

}  // namespace
}  // namespace assent::system_tests
