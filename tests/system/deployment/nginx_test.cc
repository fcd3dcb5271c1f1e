// An agent and a client that reach the coordinator through a real nginx, as in
// docs/operations/proxies.md.
#include <gmock/gmock.h>

#include <memory>
#include <string>

#include "client/assent.h"
#include "tests/support/cluster/assent_processes.h"
#include "tests/support/databases/fetched_server.h"
#include "tests/support/databases/postgres_server.h"
#include "tests/support/inputs/doc_page.h"
#include "tests/system/timeouts.h"

namespace assent::system_tests {
namespace {

using test_support::ReplaceAll;
using test_support::WaitUntil;
using testing::HasSubstr;

int Occurrences(const std::string& text, const std::string& part) {
  int count = 0;
  for (size_t at = 0; (at = text.find(part, at)) != std::string::npos; ++at) ++count;
  return count;
}

class NginxTest : public testing::Test {
 protected:
  void SetUp() override {
    if (program_.empty()) {
      const auto fetched = test_support::FetchedServer("nginx");
      if (!fetched.ok()) GTEST_SKIP() << fetched.status().message();
      program_ = *fetched + "/sbin/nginx";
    }
    ASSERT_TRUE(test_support::MakeCertificates(dir_).ok());
    postgres_ = test_support::PostgresServer::Create().value();
    ASSERT_TRUE(postgres_->Execute("CREATE TABLE kept (id int)").ok());

    std::string documented = Documented("toml");
    ReplaceAll("proxy.example:7443", address_, &documented);
    test_support::Toml settings = WithLongTimeouts(test_support::DocSettings(documented));
    settings.merge(test_support::TlsSettings(Certificate("node")));
    coordinator_ = test_support::AssentdProcess::Create(dir_, {.settings = settings}).value();
    ASSERT_TRUE(coordinator_->Start().ok()) << coordinator_->Log();

    test_support::AgentOptions options;
    options.coordinators = {address_};
    options.resources = {{"postgresql", postgres_->ConnectOptions("test", "orders"), {}}};
    options.settings = test_support::TlsSettings(Certificate("agent"));
    agent_ = test_support::AgentProcess::Create(dir_, options).value();
  }

  static std::string Documented(const std::string& language) {
    return test_support::OfLanguage(test_support::DocBlocks("docs/operations/proxies.md"), language)
        .at(0)
        .text;
  }
  test_support::TlsPaths Certificate(const std::string& name) const {
    return test_support::PathsOf(dir_.path(), name);
  }

  void StartNginx(std::string server) {
    ReplaceAll("7443", address_, &server);
    ReplaceAll("node1.example:7400", coordinator_->endpoint(), &server);
    ReplaceAll("node1.example", "localhost", &server);
    ReplaceAll("/proxy.", "/node.", &server);
    ReplaceAll("/etc/assent/tls", dir_.path(), &server);
    for (const std::string kind : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"}) {
      server += kind + "_temp_path temp;\n";
    }
    const std::string config = dir_.File("nginx.conf");
    ASSERT_TRUE(test_support::WriteFile(config,
                                        "daemon off; master_process off; pid pid; error_log "
                                        "stderr; events {}\nhttp { access_log off;\n" +
                                            server + "}\n")
                    .ok());
    ASSERT_TRUE(dir_.MakeDirForUnprivileged("nginx").ok());
    ASSERT_TRUE(test_support::GiveToUnprivileged(Certificate("node").key_file).ok());
    nginx_ = test_support::Process::Spawn(
                 {program_, "-e", "stderr", "-p", dir_.File("nginx"), "-c", config}, {},
                 {.unprivileged = true, .stderr_file = dir_.File("nginx.log")})
                 .value();
  }
  std::string NginxLog() const { return test_support::ReadFile(dir_.File("nginx.log")); }

  void StartAgent(const test_support::Environment& env = {}) {
    ASSERT_TRUE(agent_->Start(env).ok()) << agent_->Log();
    ASSERT_TRUE(WaitUntil([&] { return agent_->IsKnownToServe(1); }))
        << agent_->Log() << NginxLog();
  }

  client::TlsOptions ClientTls() const {
    const auto paths = Certificate("client");
    return {paths.ca_file, paths.cert_file, paths.key_file, ""};
  }
  client::Client Connect() const {
    return client::Client::Connect(
               {.endpoints = {address_}, .tls = ClientTls(), .begin_retry_for = kHangTimeout})
        .value();
  }
  void Insert(client::Client& client, int transactions) {
    const auto agent =
        client::Agent::Connect(
            {.endpoint = agent_->endpoint(), .tls = ClientTls(), .retry_for = kHangTimeout})
            .value();
    client::OpenOptions options;
    options.statements = {{"INSERT INTO kept VALUES (1)", {}}};
    for (int i = 0; i < transactions; ++i, ++rows_) {
      auto transaction = client.Begin();
      ASSERT_TRUE(transaction.ok()) << transaction.status().ToString();
      const auto branch = transaction->Open(agent, "orders", options);
      ASSERT_TRUE(branch.ok()) << branch.status().ToString();
      ASSERT_TRUE(transaction->Commit().committed()) << coordinator_->Log();
    }
    EXPECT_TRUE(WaitUntil([&] { return postgres_->Query("TABLE kept").value().size() == rows_; }));
  }

  std::string program_ = test_support::FindProgram("nginx");
  const std::string address_ = "127.0.0.1:" + std::to_string(test_support::PickFreePort());
  test_support::TempDir dir_;
  std::unique_ptr<test_support::PostgresServer> postgres_;
  std::unique_ptr<test_support::AssentdProcess> coordinator_;
  std::unique_ptr<test_support::AgentProcess> agent_;
  std::unique_ptr<test_support::Process> nginx_;
  size_t rows_ = 0;
};

TEST_F(NginxTest, AgentAndClientReconnectAfterEachOutage) {
  ASSERT_NO_FATAL_FAILURE(StartNginx(Documented("nginx")));
  ASSERT_NO_FATAL_FAILURE(
      StartAgent({{"LD_PRELOAD", test_support::OwnBinDir() + "/libassent_slow_send.so"}}));
  client::Client client = Connect();
  ASSERT_NO_FATAL_FAILURE(Insert(client, 1));
  const auto attempts = [&] { return Occurrences(NginxLog(), "AgentLink/Connect"); };
  for (int outage = 0; outage < 2; ++outage) {
    const int before = attempts();
    coordinator_->Terminate();
    ASSERT_TRUE(WaitUntil([&] { return attempts() >= before + 12; }))
        << "the agent stopped dialing\n"
        << test_support::Tail(agent_->log_file());
    ASSERT_TRUE(coordinator_->Start().ok());
    ASSERT_NO_FATAL_FAILURE(Insert(client, 1));
  }
}

TEST_F(NginxTest, ABodyLimitLosesNoTransactionAndIsNamed) {
  std::string server = Documented("nginx");
  ReplaceAll("client_max_body_size 0", "client_max_body_size 4k", &server);
  ASSERT_NO_FATAL_FAILURE(StartNginx(server));
  ASSERT_NO_FATAL_FAILURE(StartAgent());
  client::Client client = Connect();
  ASSERT_NO_FATAL_FAILURE(Insert(client, 150));
  EXPECT_THAT(NginxLog(), testing::ContainsRegex("too large[^\n]*AgentLink/Connect"));
  EXPECT_THAT(NginxLog(), testing::ContainsRegex("too large[^\n]*Converse"));
  EXPECT_THAT(agent_->Log(), HasSubstr("client_max_body_size 0"));
}

}  // namespace
}  // namespace assent::system_tests
