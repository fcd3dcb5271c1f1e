#include "coordinator/server/links/agent_links.h"

#include <memory>
#include <utility>

#include "coordinator/server/links/direct_link.h"
#include "coordinator/server/links/grpc_link.h"

namespace assent::coordinator {
namespace {

// Checks per heartbeat interval.
constexpr int kLooks = 4;

}  // namespace

AgentLinks::AgentLinks(const Drivers& drivers, access::Guard& guard, uint64_t node_id,
                       const Clock& clock, LinkTimes times)
    : times_(times), shared_{drivers, node_id, clock, metrics_, guard}, watcher_([this] {
        Watch();
      }) {}

AgentLinks::~AgentLinks() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    changed_.NotifyAll();
  }
  watcher_.join();
}

grpc::ServerBidiReactor<v1::AgentMessage, v1::CoordinatorMessage>* AgentLinks::Connect(
    grpc::CallbackServerContext* context) {
  auto link = GrpcLink::Start(next_id_.fetch_add(1), context, shared_,
                              [this](AgentLink* gone) { Remove(gone); });
  Add(link.get());
  return link.get();
}

class AgentLinks::DirectHandler final : public direct::Handler {
 public:
  DirectHandler(AgentLinks& links, std::shared_ptr<DirectLink> link)
      : links_(links), link_(std::move(link)) {
    links_.Add(link_.get());
  }
  ~DirectHandler() override {
    link_->Gone();
    links_.Remove(link_.get());
  }

  void Take(std::span<const direct::Frame> frames) override {
    for (const direct::Frame& frame : frames) link_->Take(frame);
  }

 private:
  AgentLinks& links_;
  const std::shared_ptr<DirectLink> link_;
};

direct::MakeHandler AgentLinks::DirectLinks() {
  return [this](std::shared_ptr<direct::Connection> connection, const direct::Origin& origin) {
    return std::make_unique<DirectHandler>(
        *this, std::make_shared<DirectLink>(next_id_.fetch_add(1), origin.peer, origin.identity,
                                            shared_, std::move(connection)));
  };
}

void AgentLinks::Add(AgentLink* link) {
  MutexLock lock(mutex_);
  open_.insert(link);
}

void AgentLinks::Remove(AgentLink* link) {
  MutexLock lock(mutex_);
  open_.erase(link);
}

void AgentLinks::Renew() {
  MutexLock lock(mutex_);
  for (AgentLink* link : open_) link->Close(Ok());
}

void AgentLinks::Watch() {
  const auto look = times_.heartbeat / kLooks;
  MutexLock lock(mutex_);
  while (!stopping_) {
    const MonotonicTime now = shared_.clock.Now();
    for (AgentLink* link : open_) {
      if (now - link->LastHeard() > times_.silence_max) link->CloseSilent();
      // Send now if the heartbeat would be overdue at the next check.
      link->KeepAlive(now - times_.heartbeat + look);
    }
    changed_.WaitUntil(mutex_, std::chrono::steady_clock::now() + look);
  }
}

}  // namespace assent::coordinator
