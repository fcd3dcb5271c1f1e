#include "coordinator/server/links/direct_link.h"

#include <utility>
#include <vector>

#include "link/wire.h"

namespace assent::coordinator {

void DirectLink::Take(const direct::Frame& frame) {
  if (connection_->closed()) return;
  if (frame.kind != direct::Kind::kMessage || !Parse(frame, &incoming_)) {
    return connection_->End({grpc::INTERNAL, "the agent's message is unreadable"});
  }
  if (!std::exchange(greeted_, true)) return HearHello(&incoming_);
  // The driver handles it after the hello, and ignores it if the hello was refused.
  if (!Hear(incoming_)) Close(Ok());
}

void DirectLink::Gone() const {
  if (greeted_) TellClosed();
}

void DirectLink::Welcome(v1::CoordinatorMessage welcome) {
  Add(welcome);
  welcomed_ = true;
  connection_->Flush();
}

void DirectLink::Send(AgentOutput batch) {
  if (!welcomed_ || connection_->closed()) return;
  if (connection_->waiting_bytes() > kWaitingBytesMax) return Drop("agent_slow");
  std::vector<AgentOutput> batches;
  batches.push_back(std::move(batch));
  for (v1::CoordinatorMessage& message : link::ToProto(batches)) Add(message);
  connection_->Flush();
}

void DirectLink::KeepAlive(MonotonicTime said_before) {
  if (!welcomed_ || said_.load() > said_before || connection_->waiting_bytes() > 0) return;
  v1::CoordinatorMessage nothing;
  Add(nothing);
  connection_->Flush();
}

void DirectLink::Add(v1::CoordinatorMessage& message) {
  message.set_heartbeat(true);
  connection_->Add(direct::Kind::kMessage, 0, &message);
  shared().metrics.Sent(message);
  said_.store(shared().clock.Now(), std::memory_order_relaxed);
}

void DirectLink::Close(Status) {
  connection_->End({grpc::CANCELLED, "the coordinator has closed the link"});
}

void DirectLink::Drop(const char* why) {
  if (connection_->closed()) return;
  TellDropped(why);
  Close(Ok());
}

}  // namespace assent::coordinator
