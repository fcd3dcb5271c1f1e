#include "coordinator/server/links/agent_link.h"

#include <utility>

#include "base/config/options.h"
#include "base/log/log.h"
#include "link/wire.h"

#include "coordinator/server/wire/refused_calls.h"

namespace assent::coordinator {

AgentLink::AgentLink(LinkId id, std::string peer, const LinkShared& shared)
    : id_(id),
      peer_(std::move(peer)),
      shared_(shared),
      driver_(&shared.drivers.first()),
      heard_(shared.clock.Now()) {}

void AgentLink::HearHello(const v1::AgentMessage* first) {
  heard_.store(shared_.clock.Now(), std::memory_order_relaxed);
  if (first == nullptr || !first->has_hello()) {
    Answered(Refusal{InvalidArgument("the first message of a link must contain hello")});
    return;
  }
  if (Driver* driver = shared_.drivers.Find(first->hello().group())) {
    driver_ = driver;
  } else {
    const std::string group = std::to_string(first->hello().group());
    Answered(Refusal{Unavailable("group " + group + " is not open at this coordinator: reconnect"),
                     Reason::kNotLeader,
                     200,
                     {}});
    return;
  }
  LinkOpened opened{.link = id_,
                    .hello = link::FromProto(first->hello(), peer_),
                    .outbox = shared_from_this(),
                    .reply = [self = shared_from_this()](Answer<AgentWelcome> answer) {
                      self->Answered(std::move(answer));
                    }};
  // Post is all or nothing, and the driver answers every event that it accepts.
  if (driver_.load()->Post(std::move(opened))) return;
  Answered(Refusal{Unavailable("this coordinator is stopping"), Reason::kNotLeader, 200, {}});
}

void AgentLink::Answered(Answer<AgentWelcome> answer) {
  if (const auto* refusal = std::get_if<Refusal>(&answer))
    return Refuse(ToGrpc(RefusedCalls::Count(*refusal)));
  auto& welcome = std::get<AgentWelcome>(answer);
  welcome.node_id = shared_.node_id;
  welcome.groups = shared_.drivers.count();
  v1::CoordinatorMessage message = link::ToProto(welcome);
  message.mutable_welcome()->set_version(std::string(Version()));
  Welcome(std::move(message));
}

bool AgentLink::Hear(const v1::AgentMessage& message) {
  heard_.store(shared_.clock.Now(), std::memory_order_relaxed);
  shared_.metrics.Received(message);
  link::ReadInput read = link::FromProto(message);
  for (const std::string& problem : read.problems) {
    LogWarning("agent_message_unreadable", {{"link", id_}, {"problem", problem}});
  }
  if (!read.refused.empty()) Send(std::move(read.refused));
  const bool heartbeat = read.input.empty();
  return heartbeat || driver_.load()->Post(LinkInput{id_, std::move(read.input)});
}

void AgentLink::TellDropped(const char* why) const {
  LogWarning(why, {{"link", id_}, {"peer", peer_}});
  driver_.load()->PostAndWake(LinkClosed{id_});
}

}  // namespace assent::coordinator
