// The entry point of assentd. Every request of a client or an operator passes through Admit,
// whether it arrives by unary gRPC, the Converse stream, a direct connection or HTTP.
#pragma once

#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "coordinator/server/access/calls.h"
#include "coordinator/server/access/grants.h"
#include "coordinator/server/api/caller.h"
#include "coordinator/server/audit/calls.h"
#include "coordinator/server/backup/calls.h"
#include "coordinator/server/batches/calls.h"
#include "coordinator/server/cluster/calls.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/history/calls.h"
#include "coordinator/server/joins/calls.h"
#include "coordinator/server/locks/calls.h"
#include "coordinator/server/outbox/calls.h"
#include "coordinator/server/queries/calls.h"
#include "coordinator/server/recovery/calls.h"
#include "coordinator/server/resources/calls.h"
#include "coordinator/server/status/calls.h"
#include "coordinator/server/transactions/calls.h"
#include "coordinator/server/wire/refused_calls.h"

namespace assent::coordinator {

// The driver's form of a request.
template <typename Request>
using CallOf = std::decay_t<decltype(*FromProto(std::declval<Request>()))>;

template <typename Call>
struct Admitted {
  Driver& driver;
  Call call;
};

// Thread-safe; never blocks.
class EntryPoint {
 public:
  // Its functions must be thread-safe and must not block.
  struct Process {
    uint64_t node_id = 0;
    std::function<void(v1::GetStatusReply*)> describe;
    std::function<std::string()> metrics_text;
  };

  EntryPoint(Drivers& drivers, access::Guard& guard, Process process)
      : drivers_(drivers), guard_(guard), process_(std::move(process)) {}

  // Authorizes and validates the request, attaches the caller's identity and trace context,
  // selects the group, and counts a refusal. The transport then calls OnAnswer and posts the call.
  template <typename Request>
  Result<Admitted<CallOf<Request>>> Admit(Caller& caller, const Request& request) const {
    const auto refuse = [](const Status& why) { return RefusedCalls::Count({why}).status; };
    static const std::string kMethod = MethodOf(*Request::descriptor());
    static const access::Rule kRule = access::RuleOf(kMethod);
    if (!guard_.known())
      return refuse(Unavailable("this coordinator has not read its log yet: retry"));
    access::Permit permit = guard_.For(caller.Authenticated(), kRule);
    if (const Status role = permit.CheckRole(); !role.ok()) return refuse(role);
    auto call = FromProto(request);
    if (!call.ok()) return refuse(call.status());
    if constexpr (requires { CheckGrants(permit, *call); }) {
      if (const Status granted = CheckGrants(permit, *call); !granted.ok()) return refuse(granted);
    }
    if constexpr (requires { request.reason(); }) {
      Result<Operator> by = OperatorOf(caller, request.reason(), std::move(permit));
      if (!by.ok()) return refuse(by.status());
      call->by = *std::move(by);
    } else if constexpr (requires { call->by; }) {  // A read, which is audited only under a policy.
      call->by = permit.has_policy() ? *OperatorOf(caller, "", permit) : Operator{.permit = permit};
    } else if constexpr (requires { call->permit; }) {
      call->permit = std::move(permit);
    }
    if constexpr (requires { call->wait; }) call->caller = caller.WatchCancellation();
    const Result<Driver*> driver = Route(caller, *call);
    if (!driver.ok()) return refuse(driver.status());
    return Admitted<CallOf<Request>>{**driver, *std::move(call)};
  }

  // Makes `respond` receive the Refusal or the result of a call, usually on the driver's thread.
  template <typename T, typename Respond>
  static void OnAnswer(Reply<T>* reply, Respond respond) {
    *reply = [respond = std::move(respond)](Answer<T> answer) {
      if (const auto* refusal = std::get_if<Refusal>(&answer)) RefusedCalls::Count(*refusal);
      std::visit(respond, std::move(answer));
    };
  }
  // The refusal of a call that the driver's queue did not take.
  static Refusal NotQueued(Driver& driver);

  // Adds the fields that only the process knows to those of the driver.
  template <typename T, typename Proto>
  void Encode(const T& result, Proto* reply) const {
    const uint32_t groups = drivers_.count() > 1 ? drivers_.count() : 0;
    if constexpr (requires { reply->set_groups(groups); }) reply->set_groups(groups);
    if constexpr (std::is_same_v<Proto, v1::GetStatusReply>) process_.describe(reply);
    if constexpr (std::is_same_v<Proto, v1::GetMetricsReply>)
      reply->set_text(process_.metrics_text());
    if constexpr (std::is_same_v<Proto, v1::ListMembersReply>) reply->set_node(process_.node_id);
    if constexpr (!std::is_empty_v<T>) Fill(result, reply);
    if constexpr (std::is_same_v<Proto, v1::CommitReply>) {
      if (!result.next) return;
      reply->mutable_next()->set_groups(groups);
      IssueToken(*result.next, reply->mutable_next());
    }
    if constexpr (std::is_same_v<Proto, v1::BeginReply>) IssueToken(result, reply);
  }

  Drivers& drivers() const { return drivers_; }
  access::Guard& guard() const { return guard_; }

 private:
  static Result<Operator> OperatorOf(const Caller& caller, const std::string& reason,
                                     access::Permit permit);
  static std::string MethodOf(const google::protobuf::Descriptor& request);
  void IssueToken(const BeginAnswer& begun, v1::BeginReply* reply) const;

  template <typename Call>
  Result<Driver*> Route(const Caller& caller, Call& call) const {
    if constexpr (requires { call.gtrid; }) {
      return &drivers_.Of(call.gtrid);
    } else if constexpr (requires { Call::kScope; }) {
      return DriverFor(caller, Call::kScope);
    } else {
      return DriverFor(caller, Scope::kNamedGroup);
    }
  }
  Result<Driver*> Route(const Caller& caller, BeginCall& call) const;
  Result<Driver*> Route(const Caller& caller, CommitCall& call) const;
  Result<Driver*> Route(const Caller& caller, BatchCall& call) const {
    return Route(caller, call.begin);
  }
  Result<Driver*> Route(const Caller&, ReportCall& call) const { return &drivers_.Divide(call); }
  Result<Driver*> Route(const Caller&, ClientConnected&) const { return &drivers_.ForBegin(""); }
  Result<Driver*> Route(const Caller& caller, InDoubtCall& call) const {
    return call.gtrid ? &drivers_.Of(*call.gtrid) : DriverFor(caller, Scope::kNamedGroup);
  }
  Result<Driver*> Route(const Caller& caller, AskCall& call) const {
    return DriverFor(caller, call.consistent || call.by.permit.has_policy() ? Scope::kFirstGroup
                                                                            : Scope::kNamedGroup);
  }
  Result<Driver*> DriverFor(const Caller& caller, Scope scope) const;

  Drivers& drivers_;
  access::Guard& guard_;
  const Process process_;
};

}  // namespace assent::coordinator
