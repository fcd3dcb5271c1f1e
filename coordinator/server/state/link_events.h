// The interface between the driver and the links to agents.
#pragma once

#include <memory>

#include "base/clock.h"
#include "coordinator/server/state/replies.h"
#include "link/messages.h"

namespace assent::coordinator {

// One connection of an agent; never used twice in a process.
using LinkId = uint64_t;

using link::AgentHello;
using link::AgentInput;
using link::AgentOutput;
using link::AgentWelcome;
using link::AppHeldNews;
using link::FinishOrder;
using link::FinishReported;
using link::Inquiry;
using link::InquiryReply;
using link::LeadershipNews;
using link::LostReported;
using link::PrepareOrder;
using link::RegisterAnswer;
using link::RegisterAsked;
using link::ServedResource;
using link::VoteCast;
using link::VoterAsked;
using link::VoterReplied;

// The driver's end of one link. Thread-safe; never blocks: it queues.
class AgentOutbox {
 public:
  virtual ~AgentOutbox() = default;
  // One batch, in order after those before. Dropped if the link is gone.
  virtual void Send(AgentOutput batch) = 0;
  // Ends the link. LinkClosed follows from the link's own thread.
  virtual void Close(Status why) = 0;
  // When the last message or heartbeat was received.
  virtual MonotonicTime LastHeard() const = 0;
  virtual access::IdentityPtr identity() const { return access::Anonymous(); }
};

struct LinkOpened {
  LinkId link = 0;
  AgentHello hello;
  // Shared: the driver may still send while the link's own thread is taking it down.
  std::shared_ptr<AgentOutbox> outbox;
  // A refused link must not send LinkInput; LinkClosed of it is ignored.
  Reply<AgentWelcome> reply;
};
struct LinkInput {
  LinkId link = 0;
  AgentInput input;
};
struct LinkClosed {
  LinkId link = 0;
};

}  // namespace assent::coordinator
