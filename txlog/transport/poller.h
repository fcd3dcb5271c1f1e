// Waits for sockets (epoll), and can be woken by other threads.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/socket/epoll.h"
#include "base/socket/fd.h"

namespace assent::txlog {

// Interrupts Poller::Wait. Thread-safe; a wake that comes early is not lost.
class Waker {
 public:
  Waker();
  void Wake();
  void Clear();
  int fd() const { return fd_.get(); }

 private:
  const net::Fd fd_;
};

// Not thread-safe.
class Poller {
 public:
  class Watcher {
   public:
    virtual ~Watcher() = default;
    // EPOLLIN, EPOLLOUT, EPOLLERR, EPOLLHUP. May remove this or any other watcher.
    virtual void OnReady(uint32_t events) = 0;
  };
  using Token = uint64_t;

  Poller();

  // Level-triggered: each Wait calls the watcher while the socket is ready.
  Token Add(int fd, uint32_t events, Watcher* watcher);
  void Change(Token token, uint32_t events);
  // Call before closing the socket. Pending events are discarded.
  void Remove(Token token);

  // Calls the watcher in the next Wait even if the socket is not ready.
  void CallAgain(Token token);

  // Waits until something is ready, the waker wakes, or `until`; calls the watchers. `mutex` is
  // released during the wait, and its holder may call the other methods.
  void Wait(MonotonicTime until, Mutex& mutex) REQUIRES(mutex);

  // Shared with threads that may outlive this object.
  const std::shared_ptr<Waker>& waker() const { return waker_; }

 private:
  struct Watched {
    int fd;
    uint32_t events;
    Watcher* watcher;
    bool again = false;
  };
  void Dispatch(Token token, uint32_t events);

  const net::Epoll epoll_;
  const std::shared_ptr<Waker> waker_;
  Token last_ = 0;  // 0 is the waker's.
  std::unordered_map<Token, Watched> watched_;
  std::vector<Token> again_;
};

}  // namespace assent::txlog
