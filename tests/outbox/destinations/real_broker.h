// A broker of tests/outbox/brokers.py, driven through serve-broker.
#pragma once

#include <httplib.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>

#include "tests/support/paths.h"
#include "tests/support/process/process.h"

namespace assent::outbox {

// Failures throw, which ends the test.
class RealBroker {
 public:
  // `options` are the arguments of the Python class `kind`.
  RealBroker(const std::string& kind, const nlohmann::json& options)
      : process_(test_support::Process::Spawn(
                     {tests::SourceDir() + "/tests/outbox/destinations/serve-broker",
                      std::to_string(control_port_), kind, options.dump()},
                     {}, {.death_signal = SIGTERM})
                     .value()) {
    client_.set_read_timeout(kStartTimeout);
    test_support::WaitUntil(kStartTimeout, [this] {
      return !process_->Running() || client_.Post("/port", "[]", "application/json");
    });
    port = std::to_string(Call("port").get<int>());
  }
  ~RealBroker() { process_->Terminate(); }

  template <typename... Arguments>
  nlohmann::json Call(const std::string& method, const Arguments&... arguments) {
    nlohmann::json list = nlohmann::json::array();
    (list.push_back(arguments), ...);
    const auto response = client_.Post(("/" + method).c_str(), list.dump(), "application/json");
    if (!response) throw std::runtime_error("the broker's " + method + " has failed");
    return nlohmann::json::parse(response->body);
  }

  std::string port;  // For clients of the broker.

 private:
  static constexpr std::chrono::seconds kStartTimeout{600};  // Includes a download.

  const uint16_t control_port_ = test_support::PickFreePort();
  const std::unique_ptr<test_support::Process> process_;
  httplib::Client client_{"127.0.0.1", control_port_};
};

}  // namespace assent::outbox
