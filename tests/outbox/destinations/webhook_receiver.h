// An HTTP server that records requests. A request's headers say how to answer it:
//   x-status, x-retry-after   the status and the header Retry-After
//   x-bytes                   the size of the body
//   x-hang                    no answer until Release
#pragma once

#include <httplib.h>

#include <atomic>
#include <csignal>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "tests/outbox/destinations/sample_tls.h"
#include "tests/support/wait.h"

namespace assent::outbox {

class WebhookReceiver {
 public:
  // With `tls`, it requires a client certificate.
  explicit WebhookReceiver(const SampleTls* tls = nullptr)
      : server_(tls == nullptr
                    ? std::make_unique<httplib::Server>()
                    : std::make_unique<httplib::SSLServer>(
                          tls->cert_file.c_str(), tls->key_file.c_str(), tls->ca_file.c_str())) {
    std::signal(SIGPIPE, SIG_IGN);
    server_->set_keep_alive_max_count(1000);
    server_->set_tcp_nodelay(true);
    server_->Post(".*", [this](const auto& request, auto& response) { Answer(request, response); });
    port_ = server_->bind_to_any_port("127.0.0.1");
    thread_ = std::thread([this] { server_->listen_after_bind(); });
    ASSENT_CHECK(test_support::WaitUntil([this] { return server_->is_running(); }));
  }
  ~WebhookReceiver() {
    Release();
    server_->stop();
    thread_.join();
  }

  std::string port() const { return std::to_string(port_); }
  void Release() { released_ = true; }
  std::vector<httplib::Request> requests() const {
    MutexLock lock(mutex_);
    return requests_;
  }
  bool AwaitRequests(size_t count) const {
    return test_support::WaitUntil([&] { return requests().size() >= count; });
  }

 private:
  void Answer(const httplib::Request& request, httplib::Response& response) {
    {
      MutexLock lock(mutex_);
      requests_.push_back(request);
    }
    const auto number = [&](const char* name, int otherwise) {
      return request.has_header(name) ? std::stoi(request.get_header_value(name)) : otherwise;
    };
    if (request.has_header("x-hang")) test_support::WaitUntil([this] { return released_.load(); });
    response.status = number("x-status", 200);
    response.body.assign(number("x-bytes", 0), 'x');
    response.set_header("Location", "/moved");
    if (request.has_header("x-retry-after")) {
      response.set_header("Retry-After", request.get_header_value("x-retry-after"));
    }
  }

  const std::unique_ptr<httplib::Server> server_;
  int port_ = 0;
  std::thread thread_;
  std::atomic<bool> released_ = false;
  mutable Mutex mutex_;
  std::vector<httplib::Request> requests_ GUARDED_BY(mutex_);
};

}  // namespace assent::outbox
