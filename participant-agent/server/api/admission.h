// The entry point of the agent. Every call of BranchService and VoterService passes through
// Admission::Admit, whatever its transport; the transports only decode and encode.
#pragma once

#include <functional>
#include <variant>
#include <vector>

#include "assent/v1/branch_service.pb.h"
#include "assent/v1/voter_service.pb.h"
#include "base/access/guard.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

inline constexpr size_t kStatementsMax = 100;  // Per call.
inline constexpr size_t kSqlBytesMax = 1 << 20;
inline constexpr size_t kParametersMax = 65'535;
inline constexpr size_t kOpenIdBytesMax = 64;
inline constexpr size_t kRequestBytesMax = 16 << 20;
inline constexpr size_t kRoleBytesMax = 63;             // No database has longer ones.
inline constexpr uint32_t kRemainingMsMax = 3'600'000;  // The longest that a transaction may last.

struct Caller {
  std::function<std::string()> client;  // As rpc::ClientOf, which few calls need.
  access::IdentityPtr identity;
};

// A decoded request and the destination of its reply.
template <typename Request, typename Sink>
struct CallOf {
  const Request& request;
  Sink reply;
};
using OpenCall = CallOf<v1::OpenRequest, Reply<OpenAnswer>>;
using ExecuteCall = CallOf<v1::ExecuteRequest, Reply<ExecuteAnswer>>;
using StreamCall = CallOf<v1::ExecuteRequest, std::shared_ptr<RowStream>>;
using EnlistCall = CallOf<v1::EnlistRequest, Reply<EnlistAnswer>>;
using VoteCall = CallOf<v1::VoteRequest, Reply<Verdict>>;
using VotersCall = CallOf<v1::AskVotersRequest, Reply<std::vector<link::VoterReplied>>>;
using AgentCall = std::variant<OpenCall, ExecuteCall, StreamCall, EnlistCall, VoteCall, VotersCall>;

// The parts of the agent that every transport needs. They outlive all calls.
struct Gate {
  EventInbox& driver;
  access::Guard& guard;
};

// Not thread-safe: use one per call or per connection.
class Admission {
 public:
  // Called from Admit or Flush, in place of the call's reply.
  using Refuse = std::function<void(uint64_t id, const CallError& error)>;
  Admission(Gate gate, Refuse refuse) : gate_(gate), refuse_(std::move(refuse)) {}

  // Authorizes and validates the request, and queues it. The request is not used afterwards.
  void Admit(const Caller& caller, AgentCall call, uint64_t id = 0);
  // Posts the queued calls to the driver as one batch, and refuses those that exceed kInboxMax.
  void Flush();

 private:
  struct Queued {
    uint64_t id = 0;
    bool from_voter = false;
  };

  const Gate gate_;
  const Refuse refuse_;
  std::vector<Event> events_;
  std::vector<Queued> queued_;  // One per event.
};

}  // namespace assent::agent
