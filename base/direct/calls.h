// The calls of all threads of a process over one direct connection.
//
// No thread is kept for it: one of those that wait for an answer reads for all, so that a thread
// that is alone is never woken by another.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/direct/connection.h"
#include "base/mutex.h"

namespace assent::direct {

// Thread-safe.
class Calls {
 public:
  // One call, from its sending to its answer. Of one thread, which may have several under way.
  class Call {
   public:
    Call(std::shared_ptr<Calls> calls, Kind kind, const Message& request);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    // Once. Ends as the call would by gRPC: UNAVAILABLE also if the connection broke, or the server
    // fell silent, while it was at work.
    grpc::Status Await(Message* reply, MonotonicTime deadline);

   private:
    friend class Calls;
    enum State : uint32_t { kWaiting, kAskedToRead, kOver };

    const std::shared_ptr<Calls> calls_;
    uint64_t id_ = 0;
    // Written under the mutex of the calls. The thread sleeps on it, and needs no lock to go on.
    std::atomic<uint32_t> state_ = kWaiting;
    bool sleeps_ = false;
    grpc::Status status_;
    std::string answer_;
  };

  explicit Calls(std::shared_ptr<Connection> connection) : connection_(std::move(connection)) {}

  // Whether it takes calls. Looks first whether the server has closed it meanwhile: what is written
  // then would be lost, and nobody could tell that it was.
  bool Stands() EXCLUDES(mutex_);
  bool closed() const { return connection_->closed(); }

 private:
  using Sleepers = std::vector<std::atomic<uint32_t>*>;

  void Await(Call& call, MonotonicTime deadline) EXCLUDES(mutex_);
  // Reads what comes until then, or until something has come. One thread at a time.
  void Read(MonotonicTime until, Sleepers* to_wake) REQUIRES(mutex_);
  void Answer(Call& call, Sleepers* to_wake) REQUIRES(mutex_);
  void GiveUp(Call& call, Sleepers* to_wake) REQUIRES(mutex_);
  // Somebody has to read from now on, if anybody waits.
  void HandOn(Sleepers* to_wake) REQUIRES(mutex_);
  // When to ask whether anybody is there, or to give up, as long as nothing is heard.
  MonotonicTime SilentUntil() const REQUIRES(mutex_);

  const std::shared_ptr<Connection> connection_;
  Mutex mutex_;
  std::map<uint64_t, Call*> waiting_ GUARDED_BY(mutex_);  // By their ids.
  uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  bool read_ GUARDED_BY(mutex_) = false;     // A thread reads.
  bool retired_ GUARDED_BY(mutex_) = false;  // It is closed when its last call is over.
  MonotonicTime expected_since_ GUARDED_BY(mutex_){};
  MonotonicTime pinged_ GUARDED_BY(mutex_){};
};

}  // namespace assent::direct
