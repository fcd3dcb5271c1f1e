#include "participant-agent/server/links/direct_link_stream.h"

#include <utility>

#include "link/wire.h"

namespace assent::agent {

DirectLinkStream::DirectLinkStream(std::shared_ptr<direct::Connection> connection,
                                   const grpc::ClientContext& offer, const v1::Hello& hello,
                                   const Owner& owner)
    : LinkStream(owner),
      connection_(std::move(connection)),
      said_(std::chrono::steady_clock::now()) {
  NoteCertificate(offer);
  v1::AgentMessage first;
  *first.mutable_hello() = hello;
  connection_->Add(direct::Kind::kMessage, 0, &first);
  connection_->Flush();
}

void DirectLinkStream::Send(const AgentInput& said) {
  if (!open_ || connection_->waiting_bytes() > direct::Connection::kWaitingBytesMax) return;
  v1::AgentMessage message;
  link::Add(said, &message);
  Say(std::move(message));
}

MonotonicTime DirectLinkStream::KeepAlive(Duration heartbeat) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  const MonotonicTime due = said_.load(std::memory_order_relaxed) + heartbeat;
  if (due > now) return due;
  if (open_ && connection_->waiting_bytes() == 0) Say({});
  return now + heartbeat;
}

void DirectLinkStream::Say(v1::AgentMessage message) {
  std::deque<v1::AgentMessage> pieces;
  Cut(std::move(message), &pieces);
  for (v1::AgentMessage& piece : pieces) {
    BeforeSending(piece);
    connection_->Add(direct::Kind::kMessage, 0, &piece);
    connection_->Flush();
    if (!connection_->closed()) AfterSending(piece);
  }
  said_.store(std::chrono::steady_clock::now(), std::memory_order_relaxed);
}

std::optional<grpc::Status> DirectLinkStream::WaitEnd(MonotonicTime until) {
  if (!connection_->Wait(until)) return std::nullopt;
  for (const direct::Frame& frame : connection_->Receive()) {
    if (frame.kind == direct::Kind::kMessage && Parse(frame, &incoming_) && Hear(incoming_))
      continue;
    connection_->Close(
        {grpc::INTERNAL, "the coordinator's message is unreadable, or its certificate is revoked"});
    break;
  }
  if (!connection_->closed()) return std::nullopt;
  open_ = false;
  HeardAll();
  return connection_->why_closed();
}

}  // namespace assent::agent
