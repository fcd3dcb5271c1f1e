#include "txlog/transport/poller.h"

#include <sys/eventfd.h>

#include <array>
#include <utility>

#include "base/check.h"

namespace assent::txlog {

Waker::Waker() : fd_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) { ASSENT_CHECK(fd_.valid()); }

// Fails only if a wake is already pending.
void Waker::Wake() { eventfd_write(fd_.get(), 1); }

void Waker::Clear() {
  eventfd_t count = 0;
  eventfd_read(fd_.get(), &count);
}

Poller::Poller() : waker_(std::make_shared<Waker>()) {
  ASSENT_CHECK(epoll_.Add(waker_->fd(), EPOLLIN, 0));
}

Poller::Token Poller::Add(int fd, uint32_t events, Watcher* watcher) {
  const Token token = ++last_;
  ASSENT_CHECK(epoll_.Add(fd, events, token));
  watched_[token] = {fd, events, watcher};
  return token;
}

void Poller::Change(Token token, uint32_t events) {
  Watched& watched = watched_.at(token);
  if (watched.events == events) return;
  watched.events = events;
  ASSENT_CHECK(epoll_.Change(watched.fd, events, token));
}

void Poller::Remove(Token token) {
  const auto it = watched_.find(token);
  if (it == watched_.end()) return;
  epoll_.Remove(it->second.fd);
  watched_.erase(it);
}

void Poller::CallAgain(Token token) {
  Watched& watched = watched_.at(token);
  if (!std::exchange(watched.again, true)) again_.push_back(token);
}

void Poller::Dispatch(Token token, uint32_t events) {
  const auto it = watched_.find(token);
  if (it != watched_.end()) it->second.watcher->OnReady(events);
}

void Poller::Wait(MonotonicTime until, Mutex& mutex) {
  std::array<epoll_event, 64> buffer;
  if (!again_.empty()) until = {};
  mutex.Unlock();
  const auto ready = epoll_.Wait(buffer, until);
  mutex.Lock();
  const std::vector<Token> again = std::exchange(again_, {});
  for (const epoll_event& event : ready) {
    if (event.data.u64 == 0) {
      waker_->Clear();
    } else {
      Dispatch(event.data.u64, event.events);
    }
  }
  for (const Token token : again) {
    const auto it = watched_.find(token);
    if (it == watched_.end()) continue;
    it->second.again = false;
    Dispatch(token, EPOLLIN);
  }
}

}  // namespace assent::txlog
