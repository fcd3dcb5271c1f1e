// The calls of all threads of a process to one coordinator, over one stream (TransactionService's
// Converse). What is asked while a message is being written goes out together in the next. Where
// the coordinator offers a direct connection, the calls move to that, and the stream is ended.
//
// No thread is kept for it: one of those that wait for an answer reads for all, so that a thread
// that is alone is never woken by another.
#pragma once

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/clock.h"
#include "base/direct/route.h"
#include "base/mutex.h"
#include "client/internal/transport/renewed_channel.h"

namespace assent::client::internal {

// Thread-safe. All times are on the real clock.
class CallStream {
 public:
  // The connection of `channel` is no other channel's: one whose coordinator says
  // nothing any more is given up with it. `client`: who calls, as in v1::ClientCalls. `route` may
  // be null. `ping_timeout`: the stream is closed if a ping is not answered in that time.
  CallStream(std::unique_ptr<RenewedChannel> channel, std::chrono::milliseconds ping_timeout,
             uint64_t client = 0, std::unique_ptr<direct::Route> route = nullptr);
  // No call may be under way.
  ~CallStream();
  CallStream(const CallStream&) = delete;
  CallStream& operator=(const CallStream&) = delete;

  // As a call of its own would end. The id is given here. UNAVAILABLE also if the stream broke
  // while the coordinator was at work.
  grpc::Status Call(v1::ClientCall call, v1::ClientAnswer* answer, MonotonicTime deadline)
      EXCLUDES(mutex_);

  // Opens the stream, or opens it anew if it has ended while nobody called, so that the coordinator
  // does not miss us. Returns at once if it stands.
  void KeepOpen(MonotonicTime give_up_at) EXCLUDES(mutex_);

  // As rpc::IsDialled.
  bool IsDialled(std::chrono::milliseconds patience) EXCLUDES(mutex_);

  // The coordinator is too old to have heard of it: none of the calls has reached it.
  bool unknown() const { return unknown_.load(std::memory_order_relaxed); }

 private:
  enum Operation : uintptr_t { kStart = 1, kRead, kWrite, kFinish };  // What a tag stands for.
  using Stream = grpc::ClientAsyncReaderWriterInterface<v1::ClientCalls, v1::ClientAnswers>;

  struct Waiter {
    v1::ClientAnswer* answer;
    grpc::Status status{};
    bool answered = false;
    CondVar woken{};
  };

  // Null: none stands.
  std::shared_ptr<direct::Calls> Direct() EXCLUDES(mutex_);
  // Nobody would notice what becomes of a connection that is not used, and the coordinator would
  // take it for a sign of life. So it is closed, and made anew when it is needed.
  void CloseIdle() EXCLUDES(mutex_);
  grpc::Status CallByGrpc(v1::ClientCall call, v1::ClientAnswer* answer, MonotonicTime deadline)
      EXCLUDES(mutex_);
  void Open() REQUIRES(mutex_);
  // Writes what has gathered, and first who we are, unless a write is under way.
  void Write() REQUIRES(mutex_);
  // Somebody has to read from now on, if anybody waits.
  void HandOn() REQUIRES(mutex_);
  // Handles the next event, if it comes in time. One thread at a time.
  bool Poll(MonotonicTime until) REQUIRES(mutex_);
  void Handle(Operation operation, bool ok) REQUIRES(mutex_);
  void Deliver() REQUIRES(mutex_);
  void Ended() REQUIRES(mutex_);
  // When to look whether anybody is there, as long as nothing is heard.
  MonotonicTime SilentUntil() const REQUIRES(mutex_);
  void HandleSilence() REQUIRES(mutex_);
  static void* Tag(Operation operation) { return reinterpret_cast<void*>(operation); }

  const std::unique_ptr<RenewedChannel> channel_;
  const std::chrono::milliseconds ping_timeout_;
  const uint64_t client_;
  const std::unique_ptr<direct::Route> route_;
  std::atomic<bool> unknown_ = false;
  std::atomic<bool> used_ = false;  // The channel.
  grpc::CompletionQueue queue_;

  Mutex mutex_;
  std::map<uint64_t, Waiter*> waiting_ GUARDED_BY(mutex_);  // By the id of the call.
  uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  uint64_t sent_ GUARDED_BY(mutex_) = 0;  // Calls up to this id have been written, or are being.
  v1::ClientCalls gathered_ GUARDED_BY(mutex_);
  bool polled_ GUARDED_BY(mutex_) = false;  // A thread waits for events.

  // ---- The stream there is, if any ----
  std::unique_ptr<grpc::ClientContext> context_ GUARDED_BY(mutex_);
  std::unique_ptr<Stream> stream_ GUARDED_BY(mutex_);
  int under_way_ GUARDED_BY(mutex_) = 0;  // Operations whose event has not come.
  bool started_ GUARDED_BY(mutex_) = false;
  bool writing_ GUARDED_BY(mutex_) = false;
  bool introduced_ GUARDED_BY(mutex_) = false;
  bool worked_ GUARDED_BY(mutex_) = false;  // Something was heard on it.
  bool silent_ GUARDED_BY(mutex_) = false;  // Ended, as nobody answered.
  bool asked_ GUARDED_BY(mutex_) = false;   // Whether anybody is there.
  MonotonicTime heard_ GUARDED_BY(mutex_){};
  v1::ClientCalls outgoing_;    // Of the write that is under way.
  v1::ClientAnswers incoming_;  // Of the read that is under way.
  grpc::Status end_;            // Of kFinish.
};

}  // namespace assent::client::internal
