#include "coordinator/server/links/agent_link.h"

#include <utility>

#include "base/config/options.h"
#include "base/log/log.h"
#include "coordinator/server/access/grants.h"
#include "coordinator/server/wire/refused_calls.h"
#include "link/wire.h"

namespace assent::coordinator {

AgentLink::AgentLink(LinkId id, std::string peer, access::IdentityPtr identity,
                     const LinkShared& shared)
    : id_(id),
      peer_(std::move(peer)),
      identity_(std::move(identity)),
      shared_(shared),
      driver_(&shared.drivers.first()),
      heard_(shared.clock.Now()) {}

void AgentLink::HearHello(const v1::AgentMessage* first) {
  heard_.store(shared_.clock.Now(), std::memory_order_relaxed);
  if (first != nullptr) {
    hello_ = link::FromProto(first->hello(), peer_);
    if (Status allowed = Authorize(); !allowed.ok()) return Answered(Refusal{std::move(allowed)});
  }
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
                    .hello = granted_,
                    .outbox = shared_from_this(),
                    .reply = [self = shared_from_this()](Answer<AgentWelcome> answer) {
                      self->Answered(std::move(answer));
                    }};
  // Post is all or nothing, and the driver answers every event that it accepts.
  if (driver_.load()->Post(std::move(opened))) return;
  Answered(Refusal{Unavailable("this coordinator is stopping"), Reason::kNotLeader, 200, {}});
}

Status AgentLink::Authorize() {
  const uint64_t version = shared_.guard.version();
  permit_ = shared_.guard.For(identity_, access::RuleOf("Connect"));
  granted_ = WithGrantedResources(permit_, hello_);
  // A hello without an id is refused as invalid.
  Status allowed = hello_.agent_id.empty() ? permit_.CheckRole() : CheckAgent(permit_, granted_);
  if (allowed.ok()) policy_version_ = version;
  return allowed;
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
  if (shared_.guard.version() != policy_version_) {
    const std::vector<std::string> withheld = granted_.withheld;
    if (!Authorize().ok() || granted_.withheld != withheld) return false;
  }
  link::ReadInput read = link::FromProto(message);
  if (permit_.has_policy()) DropUngranted(permit_, &read.input);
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
