// From a unary call to the driver and back, for every service alike.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <type_traits>
#include <utility>
#include <variant>

#include "coordinator/server/driver/driver.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/joins/calls.h"
#include "coordinator/server/transactions/calls.h"

namespace assent::coordinator {

// Answers the call from the driver's thread.
template <typename T, typename Proto>
Reply<T> Finisher(grpc::ServerUnaryReactor* reactor, Proto* to) {
  return [reactor, to](Answer<T> answer) {
    if (const auto* refusal = std::get_if<Refusal>(&answer)) {
      reactor->Finish(ToGrpc(*refusal));
      return;
    }
    Fill(std::get<T>(answer), to);
    reactor->Finish(grpc::Status::OK);
  };
}

template <typename T, typename Proto>
void FinishWith(grpc::ServerUnaryReactor* reactor, Proto* to, Reply<T>* reply) {
  *reply = Finisher<T>(reactor, to);
}

// Notes who begins a transaction with this call, if it begins one; `client` tells.
template <typename Call, typename Client>
void NoteClient(Call& call, const Client& client) {
  if constexpr (std::is_same_v<Call, BeginCall>) call.from = client();
  if constexpr (std::is_same_v<Call, CommitCall>) {
    if (call.next) call.next->from = client();
  }
}

// The driver that a client's call is for. Before it is given its `reply`.
inline Driver& Route(Drivers& drivers, BeginCall& call) {
  Driver& driver = drivers.ForBegin(call.client_key);
  drivers.PassOn(call.finished, driver);
  return driver;
}
inline Driver& Route(Drivers& drivers, CommitCall& call) {
  Driver& driver = drivers.Of(call.gtrid);
  drivers.PassOn(call.finished, driver);
  return driver;
}
inline Driver& Route(Drivers& drivers, const RollbackCall& call) { return drivers.Of(call.gtrid); }
inline Driver& Route(Drivers& drivers, const StartJoinCall& call) { return drivers.Of(call.gtrid); }
inline Driver& Route(Drivers& drivers, const FinishJoinCall& call) {
  return drivers.Of(call.gtrid);
}
inline Driver& Route(Drivers& drivers, const GetCall& call) { return drivers.Of(call.gtrid); }
inline Driver& Route(Drivers& drivers, ReportCall& call) { return drivers.Divide(call); }
// Named locks are those of the first group.
inline Driver& Route(Drivers& drivers, const AcquireLockCall&) { return drivers.first(); }
inline Driver& Route(Drivers& drivers, const ReleaseLockCall&) { return drivers.first(); }
inline Driver& Route(Drivers& drivers, const RenewLeaseCall&) { return drivers.first(); }

// Why the driver did not take a call.
inline Refusal NotTaken(Driver& driver) {
  if (driver.stopping()) {
    return {Unavailable("this coordinator is stopping: retry"), Reason::kNotLeader, 200, {}};
  }
  return {ResourceExhausted("queue_max calls wait for this coordinator: retry later"),
          Reason::kLimit,
          100,
          {}};
}

// Posts the call, or says that the queue is full.
inline grpc::ServerUnaryReactor* Forward(Driver& driver, grpc::ServerUnaryReactor* reactor,
                                         DriverEvent call) {
  if (!driver.TryPost(std::move(call))) reactor->Finish(ToGrpc(NotTaken(driver)));
  return reactor;
}

// The metadata by which a call names its group (admin_service.proto).
inline constexpr char kGroupHeader[] = "assent-group";

// The driver of that group, or the first. Errors as of Drivers::Named.
inline Result<Driver*> AskedFor(const Drivers& drivers,
                                const grpc::CallbackServerContext& context) {
  const auto named = context.client_metadata().find(kGroupHeader);
  if (named == context.client_metadata().end()) return &drivers.first();
  return drivers.Named(std::string(named->second.data(), named->second.size()));
}

// As Forward, for the driver of the group that the call's metadata names.
inline grpc::ServerUnaryReactor* Forward(const Drivers& drivers,
                                         const grpc::CallbackServerContext& context,
                                         grpc::ServerUnaryReactor* reactor, DriverEvent call) {
  Result<Driver*> driver = AskedFor(drivers, context);
  if (driver.ok()) return Forward(**driver, reactor, std::move(call));
  reactor->Finish(rpc::ToGrpc(driver.status()));
  return reactor;
}

inline grpc::ServerUnaryReactor* Refuse(grpc::ServerUnaryReactor* reactor, const Status& status) {
  reactor->Finish(rpc::ToGrpc(status));
  return reactor;
}

}  // namespace assent::coordinator
