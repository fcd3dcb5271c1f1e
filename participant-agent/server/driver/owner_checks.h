// Holds a call that has no transaction token until the leader confirms that its caller began or has
// joined the transaction. Released clients and most HTTP clients send no token.
#pragma once

#include <functional>
#include <map>

#include "participant-agent/server/driver/coordinators.h"

namespace assent::agent {

class OwnerChecks {
 public:
  OwnerChecks(const Clock& clock, Coordinators& coordinators)
      : clock_(clock), coordinators_(coordinators) {}

  // Passes the call to `handler.On`, now or later, or refuses it.
  template <typename Call, typename Handler>
  void Pass(const Gtrid& gtrid, Call& call, Handler& handler) {
    if (!call.by.unproven) return handler.On(call);
    const std::optional<CallError> error = Ask(gtrid, call.by.permit);
    // In report mode, the question only makes the leader list a denial.
    if (!call.by.permit.enforced()) return handler.On(call);
    if (error) return call.reply(*error);
    waiting_[last_request_] = {
        .until = clock_.Now() + kTimeout,
        .resume = [held = std::move(call), &handler](const CallError* why) mutable {
          why == nullptr ? handler.On(held) : held.reply(*why);
        }};
  }

  void Answered(const link::OwnerAnswer& answer);
  // Refuses the calls that have timed out by `now`.
  void Tick(MonotonicTime now);

 private:
  static constexpr auto kTimeout = std::chrono::seconds(2);
  static constexpr size_t kWaitingMax = 2'000;
  struct Waiting {
    MonotonicTime until;
    std::function<void(const CallError*)> resume;
  };

  std::optional<CallError> Ask(const Gtrid& gtrid, const access::Permit& permit);

  const Clock& clock_;
  Coordinators& coordinators_;
  uint64_t last_request_ = 0;
  std::map<uint64_t, Waiting> waiting_;
};

}  // namespace assent::agent
