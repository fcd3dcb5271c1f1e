// One fake coordinator, one fake agent, and a client of both that runs in manual time.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/assent.h"
#include "client/internal/api/connector.h"
#include "tests/client/fake_agent.h"
#include "tests/client/fake_coordinator.h"
#include "tests/client/fake_services.h"
#include "tests/client/manual_clock.h"
#include "tests/support/wait.h"

namespace assent::client {

class ClientTest : public testing::Test {
 protected:
  using milliseconds = std::chrono::milliseconds;

  Client Connect(std::vector<std::string> endpoints) {
    return internal::Connector::ConnectClient({.endpoints = std::move(endpoints)}, clock_).value();
  }
  // For tests that wait for gRPC to reconnect or time out, which takes real time.
  static Client ConnectInRealTime(std::vector<std::string> endpoints,
                                  milliseconds try_timeout = test_support::kHangTimeout) {
    return Client::Connect({.endpoints = std::move(endpoints),
                            .try_timeout = try_timeout,
                            .begin_retry_for = test_support::kHangTimeout})
        .value();
  }

  Agent ConnectAgent(AgentOptions options) {
    auto agent = internal::Connector::ConnectAgent(std::move(options), clock_);
    EXPECT_TRUE(agent.ok()) << agent.status().ToString();
    return *agent;
  }

  Transaction Begin(BeginOptions options = {}) {
    auto transaction = client_.Begin(std::move(options));
    EXPECT_TRUE(transaction.ok()) << transaction.status().ToString();
    return *std::move(transaction);
  }

  Branch Open(Transaction& transaction, const std::string& resource = "orders_pg") {
    auto branch = transaction.Open(agent_, resource);
    EXPECT_TRUE(branch.ok()) << branch.status().ToString();
    return *std::move(branch);
  }

  // How long `work` takes on `clock`.
  template <typename Work>
  static milliseconds TimeOn(const Clock& clock, Work work) {
    const MonotonicTime start = clock.Now();
    work();
    return std::chrono::duration_cast<milliseconds>(clock.Now() - start);
  }

  const std::shared_ptr<ManualClientClock> clock_ = std::make_shared<ManualClientClock>();
  FakeCoordinator coordinator_;
  FakeAgent fake_agent_;
  FakeServer coordinator_server_{&coordinator_};
  FakeServer agent_server_{&fake_agent_};
  Client client_ = Connect({coordinator_server_.endpoint()});
  Agent agent_ =
      ConnectAgent({.endpoint = agent_server_.endpoint(), .retry_for = milliseconds(400)});
};

}  // namespace assent::client
