#include "base/http/listener.h"

#include <sys/socket.h>

#include <chrono>
#include <utility>

#include "base/log.h"

namespace assent::http {
namespace {

// How long to wait before listening anew, should the system end it.
constexpr std::chrono::seconds kListenAgain{1};

}  // namespace

Listener::Listener(std::string option, const std::string& address,
                   std::unique_ptr<httplib::Server> server)
    : option_(std::move(option)),
      address_(address),
      at_(*net::SplitHostPort(address)),
      server_(std::move(server)) {}

Listener::~Listener() {
  if (!thread_.joinable()) return;
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    changed_.NotifyAll();
    // Before it runs, stop() would do nothing; a second time, it must not be called.
    for (bool told = false; !ended_;) {
      if (!told && server_->is_running()) {
        server_->stop();
        told = true;
      }
      changed_.WaitUntil(mutex_, std::chrono::steady_clock::now() + std::chrono::milliseconds(10));
    }
  }
  thread_.join();
}

Status Listener::Start() {
  // By default the library shares the port with other processes.
  server_->set_socket_options([](socket_t socket) {
    const int yes = 1;
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  });
  if (!server_->bind_to_port(at_.host, std::stoi(at_.port))) {
    return FailedPrecondition(option_ + " " + address_ + ": cannot listen");
  }
  thread_ = std::thread([this] { Run(); });
  return Ok();
}

void Listener::Run() {
  while (true) {
    server_->listen_after_bind();
    if (!WaitToListenAgain()) break;
    // After a failed accept or bind, cpp-httplib 0.18 refuses to bind until stop() is called.
    server_->stop();
    server_->bind_to_port(at_.host, std::stoi(at_.port));  // If that fails, so does listening.
  }
  MutexLock lock(mutex_);
  ended_ = true;
  changed_.NotifyAll();
}

// The system may fail an accept for reasons that pass. False: stop.
bool Listener::WaitToListenAgain() {
  const auto until = std::chrono::steady_clock::now() + kListenAgain;
  MutexLock lock(mutex_);
  if (!stopping_) LogWarning("http_interrupted", {{"option", option_}, {"address", address_}});
  while (!stopping_ && changed_.WaitUntil(mutex_, until)) {
  }
  return !stopping_;
}

}  // namespace assent::http
