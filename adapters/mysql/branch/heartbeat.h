// MariaDB and MySQL have no keepalive settings per session, only an idle timeout. A work session
// has a short one (session_timeouts.h), which its heartbeat keeps from expiring while the agent
// lives.
#pragma once

#include <fcntl.h>
#include <sys/socket.h>

#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "adapters/mysql/connection/connection.h"
#include "base/mutex.h"
#include "base/socket/fd.h"

namespace assent::adapters::mysql {

class Heartbeat {
 public:
  // Gives the calling thread exclusive use of the connection. Pauses can be nested.
  class Pause {
   public:
    explicit Pause(Heartbeat& heartbeat) : heartbeat_(heartbeat) {
      MutexLock lock(heartbeat_.mutex_);
      ++heartbeat_.pauses_;
      while (heartbeat_.beating_) heartbeat_.changed_.Wait(heartbeat_.mutex_);
    }
    ~Pause() {
      MutexLock lock(heartbeat_.mutex_);
      --heartbeat_.pauses_;
    }
    Pause(const Pause&) = delete;
    Pause& operator=(const Pause&) = delete;

   private:
    Heartbeat& heartbeat_;
  };

  // Calls `beat` periodically on a thread of its own, except during a Pause.
  Heartbeat(const Connection& connection, std::function<void()> beat)
      : connection_(connection), thread_([this, beat = std::move(beat)] {
          while (AwaitBeat()) beat();
        }) {}
  ~Heartbeat() { Stop(); }
  Heartbeat(const Heartbeat&) = delete;
  Heartbeat& operator=(const Heartbeat&) = delete;

  // Breaks the connection if a beat is waiting for the server.
  void Stop() EXCLUDES(mutex_) {
    {
      MutexLock lock(mutex_);
      stopped_ = true;
      if (socket_.valid()) ::shutdown(socket_.get(), SHUT_RDWR);
    }
    changed_.NotifyAll();
    if (thread_.joinable()) thread_.join();
  }

 private:
  static constexpr std::chrono::seconds kPeriod{3};
  static constexpr std::chrono::milliseconds kRetry{500};

  // Ends the previous beat. Returns false after Stop.
  bool AwaitBeat() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    beating_ = false;
    socket_.Reset();
    changed_.NotifyAll();
    for (auto due = std::chrono::steady_clock::now() + kPeriod; !stopped_;) {
      if (changed_.WaitUntil(mutex_, due) || stopped_) continue;
      if (pauses_ == 0) {
        socket_ = net::Fd(::fcntl(connection_.socket(), F_DUPFD_CLOEXEC, 0));
        beating_ = true;
        return true;
      }
      due = std::chrono::steady_clock::now() + kRetry;
    }
    return false;
  }

  const Connection& connection_;
  Mutex mutex_;
  CondVar changed_;
  int pauses_ GUARDED_BY(mutex_) = 0;
  bool beating_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  // During a beat. A duplicate, because the library closes its descriptor after an error.
  net::Fd socket_ GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace assent::adapters::mysql
