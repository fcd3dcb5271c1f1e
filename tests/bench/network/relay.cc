#include "tests/bench/network/relay.h"

#include <netinet/in.h>  // Before the kernel headers, which then omit duplicate definitions.

#include <linux/netfilter_ipv4.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/check.h"

namespace assent::bench {
namespace {

using std::chrono::nanoseconds;
using std::chrono::steady_clock;

constexpr size_t kReadBytes = size_t{1} << 18;

// One relayed connection: the sockets to the client and to its original destination.
struct Pair {
  explicit Pair(std::array<int, 2> both) : ends(both) {}
  ~Pair() {
    for (int end : ends) close(end);
  }
  Pair(const Pair&) = delete;
  Pair& operator=(const Pair&) = delete;

  const std::array<int, 2> ends;
  std::array<std::deque<std::string>, 2> unsent;  // Data due at that end but not yet accepted.
  std::array<bool, 2> last{};                     // End of stream follows `unsent`.
  std::array<bool, 2> ended{};                    // All data has been sent to that end.
};

struct Piece {
  steady_clock::time_point due;
  std::shared_ptr<Pair> pair;
  size_t to;
  std::string bytes;  // Empty: end of stream.
};

class Relay {
 public:
  Relay(int listener, nanoseconds delay)
      : listener_(listener), delay_(delay), epoll_(epoll_create1(EPOLL_CLOEXEC)) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = listener_}};
    ASSENT_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, listener_, &event) == 0);
  }

  [[noreturn]] void Run() {
    std::array<epoll_event, 64> events;
    while (true) {
      const int count = Wait(&events);
      for (int i = 0; i < count; ++i) {
        if (events[i].data.fd == listener_) {
          Accept();
        } else if (auto it = pairs_.find(events[i].data.fd); it != pairs_.end()) {
          const std::shared_ptr<Pair> pair = it->second;  // The first call may erase the entry.
          const size_t end = pair->ends[0] == events[i].data.fd ? 0 : 1;
          if ((events[i].events & ~EPOLLOUT) != 0) {
            Read(pair, end, (events[i].events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0);
          }
          if ((events[i].events & EPOLLOUT) != 0) Send(pair, end);
        }
      }
      SendDue();
    }
  }

 private:
  // All pieces have the same delay, so the queue is ordered by due time.
  int Wait(std::array<epoll_event, 64>* events) const {
    timespec left{};
    if (!pieces_.empty()) {
      const nanoseconds until =
          std::max(nanoseconds(0), nanoseconds(pieces_.front().due - steady_clock::now()));
      left = {.tv_sec = until.count() / 1'000'000'000, .tv_nsec = until.count() % 1'000'000'000};
    }
    return epoll_pwait2(epoll_, events->data(), static_cast<int>(events->size()),
                        pieces_.empty() ? nullptr : &left, nullptr);
  }

  void Accept() {
    const int near = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (near < 0) return;
    sockaddr_in wanted{};
    socklen_t size = sizeof wanted;
    const int far = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    auto pair = std::make_shared<Pair>(std::array<int, 2>{near, far});
    ASSENT_CHECK(setsockopt(far, SOL_SOCKET, SO_MARK, &kRelayMark, sizeof kRelayMark) == 0);
    if (getsockopt(near, SOL_IP, SO_ORIGINAL_DST, &wanted, &size) != 0 ||
        connect(far, reinterpret_cast<const sockaddr*>(&wanted), sizeof wanted) != 0) {
      const linger reset{.l_onoff = 1, .l_linger = 0};  // As if it had been refused.
      setsockopt(near, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
      return;
    }
    for (int end : pair->ends) {
      const int yes = 1;
      setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
      // Edge-triggered: each change is reported once.
      epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data = {.fd = end}};
      pairs_[end] = pair;
      ASSENT_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, end, &event) == 0);
    }
  }

  // `ended`: no data follows the bytes already received.
  void Read(const std::shared_ptr<Pair>& pair, size_t from, bool ended) {
    while (true) {
      const ssize_t got = recv(pair->ends[from], buffer_.data(), buffer_.size(), MSG_DONTWAIT);
      if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
      const size_t size = got > 0 ? static_cast<size_t>(got) : 0;
      pieces_.push_back(
          {steady_clock::now() + delay_, pair, 1 - from, std::string(buffer_.data(), size)});
      // epoll reports later data with a new event.
      if (size == 0 || (size < buffer_.size() && !ended)) return;
    }
  }

  void SendDue() {
    while (!pieces_.empty() && pieces_.front().due <= steady_clock::now()) {
      Piece piece = std::move(pieces_.front());
      pieces_.pop_front();
      if (piece.bytes.empty()) {
        piece.pair->last[piece.to] = true;
      } else {
        piece.pair->unsent[piece.to].push_back(std::move(piece.bytes));
      }
      Send(piece.pair, piece.to);
    }
  }

  void Send(const std::shared_ptr<Pair>& pair, size_t to) {
    std::deque<std::string>& unsent = pair->unsent[to];
    while (!unsent.empty()) {
      std::string& first = unsent.front();
      const ssize_t sent =
          send(pair->ends[to], first.data(), first.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno == EAGAIN) return;  // epoll reports when it is writable.
      if (sent < 0) {
        unsent.clear();  // The peer no longer reads.
      } else if (static_cast<size_t>(sent) < first.size()) {
        first.erase(0, static_cast<size_t>(sent));
      } else {
        unsent.pop_front();
      }
    }
    if (!pair->last[to] || pair->ended[to]) return;
    pair->ended[to] = true;
    shutdown(pair->ends[to], SHUT_WR);
    if (!pair->ended[1 - to]) return;
    for (int end : pair->ends) pairs_.erase(end);
  }

  const int listener_;
  const nanoseconds delay_;
  const int epoll_;
  std::vector<char> buffer_ = std::vector<char>(kReadBytes);
  std::unordered_map<int, std::shared_ptr<Pair>> pairs_;  // Keyed by both descriptors.
  std::deque<Piece> pieces_;
};

}  // namespace

void RunRelay(int listener, nanoseconds delay) {
  prctl(PR_SET_TIMERSLACK, 1);  // Otherwise the kernel may wake the thread 50 us late.
  Relay(listener, delay).Run();
}

}  // namespace assent::bench
