#include "participant-agent/server/links/grpc_link_stream.h"

#include <utility>

#include "link/wire.h"

namespace assent::agent {
namespace {

size_t Items(const AgentInput& said) {
  return said.registers.size() + said.votes.size() + said.finished.size() + said.inquiries.size() +
         said.lost.size() + said.voter_replies.size() + said.inspected.size() +
         said.examined.size() + said.queried.size() + said.lock_waits.size() +
         said.troubles.size() + said.claims.size() + said.owner_questions.size() +
         said.histories.size() + (said.access ? 1 : 0);
}

}  // namespace

std::shared_ptr<LinkStream> GrpcLinkStream::Start(v1::AgentLink::Stub& stub, const v1::Hello& hello,
                                                  const Owner& owner) {
  std::shared_ptr<GrpcLinkStream> stream(new GrpcLinkStream(owner));
  stub.async()->Connect(&stream->context_, stream.get());
  stream->AddHold();  // Held until writing ends: the driver writes from outside the callbacks.
  stream->outgoing_.emplace_back();
  *stream->outgoing_.back().mutable_hello() = hello;
  stream->StartWrite(&stream->outgoing_.front());
  stream->StartRead(&stream->incoming_);
  stream->StartCall();
  return stream;
}

// ---- Reading ------------------------------------------------------------------------------------

void GrpcLinkStream::OnReadDone(bool ok) {
  if (ok && Hear(incoming_)) {
    incoming_ = {};
    StartRead(&incoming_);
    return;
  }
  // Cancelling after a failed read would replace the status that says why. See KeepAlive.
  if (ok) context_.TryCancel();
  HeardAll();
  MutexLock lock(mutex_);
  open_ = false;
  read_all_ = true;
  if (!writing_) RemoveHold();
}

void GrpcLinkStream::Open() {
  NoteCertificate(context_);
  MutexLock lock(mutex_);
  open_ = true;
}

// ---- Writing ------------------------------------------------------------------------------------

void GrpcLinkStream::Send(const AgentInput& said) {
  const size_t items = Items(said);
  {
    MutexLock lock(mutex_);
    if (!open_ || gathered_items_ + items > kOutgoingItemsMax) return;
    link::Add(said, &gathered_);
    gathered_items_ += items;
    if (std::exchange(writing_, true)) return;
  }
  Write();
}

MonotonicTime GrpcLinkStream::KeepAlive(Duration heartbeat) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  {
    MutexLock lock(mutex_);
    // A stream may not end by itself: a write blocks, or a message could not be parsed.
    if (read_all_ && !end_.has_value() && std::exchange(overdue_, true)) context_.TryCancel();
    if (!open_) return now + heartbeat;
    if (said_ + heartbeat > now) return said_ + heartbeat;
    if (std::exchange(writing_, true)) return now + heartbeat;
  }
  Write();
  return now + heartbeat;
}

void GrpcLinkStream::Write() {
  if (outgoing_.empty()) {
    v1::AgentMessage message;
    {
      MutexLock lock(mutex_);
      message.Swap(&gathered_);
      gathered_items_ = 0;
    }
    Cut(std::move(message), &outgoing_);
  }
  BeforeSending(outgoing_.front());
  StartWrite(&outgoing_.front());
}

void GrpcLinkStream::OnWriteDone(bool ok) {
  if (ok) AfterSending(outgoing_.front());
  outgoing_.pop_front();
  {
    MutexLock lock(mutex_);
    said_ = std::chrono::steady_clock::now();
    if (!ok) open_ = false;  // The pending read also fails and reports the error.
    const bool more = open_ && (!outgoing_.empty() || gathered_items_ > 0);
    if (!more) {
      writing_ = false;
      if (read_all_) RemoveHold();
      return;
    }
  }
  Write();
}

// ---- The end ------------------------------------------------------------------------------------

void GrpcLinkStream::Cancel() {
  MutexLock lock(mutex_);
  if (!end_.has_value()) context_.TryCancel();
}

void GrpcLinkStream::OnDone(const grpc::Status& status) {
  MutexLock lock(mutex_);
  end_ = status;
  changed_.NotifyAll();
}

std::optional<grpc::Status> GrpcLinkStream::WaitEnd(MonotonicTime until) {
  MutexLock lock(mutex_);
  while (!end_.has_value() && changed_.WaitUntil(mutex_, until)) {
  }
  return end_;
}

}  // namespace assent::agent
