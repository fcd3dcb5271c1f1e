#include "coordinator/server/api/entry_point.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace assent::coordinator {

Refusal EntryPoint::NotQueued(Driver& driver) {
  if (driver.stopping()) return RefusedCalls::Count(Stopping());
  return RefusedCalls::Count(
      {ResourceExhausted("the queue of this coordinator is full (queue_max): retry later"),
       Reason::kLimit, 100});
}

std::string EntryPoint::MethodOf(const google::protobuf::Descriptor& request) {
  const std::string name(request.name());
  return name.substr(0, name.rfind("Request"));
}

void EntryPoint::IssueToken(const BeginAnswer& begun, v1::BeginReply* reply) const {
  const auto active = guard_.active();
  if (active != nullptr && !begun.committed_before)
    reply->set_token(active->tokens.Of(begun.gtrid));
}

Result<Operator> EntryPoint::OperatorOf(const Caller& caller, const std::string& reason,
                                        access::Permit permit) {
  constexpr size_t kReasonBytesMax = 500;
  if (Status length = CheckLength("reason", reason, kReasonBytesMax); !length.ok()) return length;
  rpc::Caller identity = caller.Identity();
  // The audit log then names a certificate as denials do, by its URI if it has one.
  if (permit.has_policy() && !permit.identity()->serial.empty())
    identity.name = "certificate " + permit.identity()->Label();
  return Operator{.who = std::move(identity.name),
                  .named = identity.named,
                  .reason = reason,
                  .at_ms = LongMilliseconds(std::chrono::system_clock::now().time_since_epoch()),
                  .permit = std::move(permit)};
}

Result<Driver*> EntryPoint::Route(const Caller& caller, BeginCall& call) const {
  call.came = SystemClock().Now();
  call.from = caller.Client();
  call.caller = ParseTraceparent(caller.Traceparent());
  // Group 0 raises the commit barrier.
  Driver& driver = call.isolation == GlobalIsolation::kSnapshot
                       ? drivers_.first()
                       : drivers_.ForBegin(call.client_key);
  drivers_.PassOn(call.finished, driver, call.permit);
  return &driver;
}

Result<Driver*> EntryPoint::Route(const Caller& caller, CommitCall& call) const {
  if (call.next) call.next->from = caller.Client();
  Driver& driver = drivers_.Of(call.gtrid);
  drivers_.PassOn(call.finished, driver, call.permit);
  return &driver;
}

Result<Driver*> EntryPoint::DriverFor(const Caller& caller, Scope scope) const {
  if (scope == Scope::kFirstGroup) return &drivers_.first();
  if (const std::optional<std::string> group = caller.Group()) return drivers_.Named(*group);
  if (scope == Scope::kNamedGroup || drivers_.count() == 1) return &drivers_.first();
  return InvalidArgument("the cluster has " + std::to_string(drivers_.count()) +
                         " groups of coordinators, and this call applies to only one: upgrade "
                         "assentctl, or name the group in the metadata " +
                         kGroupHeader);
}

}  // namespace assent::coordinator
