// The driver's events and replies, as plain values. They use neither gRPC nor protobuf, so that the
// simulator and ThreadSanitizer can run the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/common/kinds.h"
#include "adapters/resource_manager.h"
#include "base/access/permit.h"
#include "base/clock.h"
#include "base/helped_inbox.h"
#include "base/ids.h"
#include "link/messages.h"
#include "participant-agent/core/branch.h"
#include "participant-agent/journal/journal.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/state/result_memory.h"

namespace assent::agent {

class CoordinatorLink;
class RowStream;
struct Results;

using link::AgentHello;
using link::AgentInput;
using link::AgentOutput;
using link::AgentWelcome;
using link::AppHeldNews;
using link::Reason;
using link::Ticket;

// ---- Calls of services --------------------------------------------------------------------------

// Why a call of BranchService fails (branch_service.proto, "Errors common to all calls").
struct CallError {
  Code code = Code::kUnknown;
  Reason reason = Reason::kNone;
  std::string message;
  uint32_t retry_delay_ms = 0;
};

template <typename T>
using Answer = std::variant<T, CallError>;

// Runs once, on the driver thread, and must not block.
template <typename T>
using Reply = std::function<void(Answer<T>)>;

// Statements that run together, and whether the branch is prepared once all have succeeded.
struct Work {
  std::vector<adapters::Statement> statements;
  bool prepare = false;
  std::vector<std::optional<uint64_t>> expected_rows{};  // By statement. May be shorter.
  uint64_t digest = 0;  // Of the statements and parameters. A retry has the same one.
};

// The error of a failed statement.
struct StatementError {
  Cause cause = Cause::kNone;
  std::string code;  // The database's error code.
  std::string message;
  bool dooms = false;  // The branch can only roll back.
};

// The vote as returned to the caller: a ticket for Commit, or the reason there is none.
using Verdict = std::variant<Ticket, Refusal>;

// The result of Work. The driver keeps it for retries and never reads the rows.
struct Worked {
  std::shared_ptr<const Results> results;  // From the successful statements; null if none.
  size_t results_bytes = 0;
  std::optional<StatementError> error;  // From the statement after them.
  std::optional<Verdict> verdict;

  size_t bytes() const { return results_bytes + (error ? error->message.size() : 0); }
};

// The caller of a call that names a transaction, as far as the entry point has checked it.
struct Participant {
  access::Permit permit{};
  bool unproven = false;   // There is a policy, and the call has no valid token.
  bool too_early = false;  // The agent did not know yet whether there is a policy.
};

struct OpenAnswer {
  Gid gid;
  Duration remaining{};
  Worked worked;
  ResultMemory::Share held{};  // For as long as the answer is in memory.
};
struct OpenAsked {
  Gtrid gtrid;
  std::optional<Gid> gid;  // For a branch that Begin registered.
  std::string open_id;     // Otherwise: chosen by the caller, the same in each retry.
  std::string resource;
  std::string client{};  // The caller, from rpc::ClientOf.
  uint64_t holder = 0;   // With gid: the incarnation of the agent that may open it.
  Duration remaining{};  // With gid: until the transaction's deadline.
  adapters::StartOptions start;
  Work work;
  Reply<OpenAnswer> reply;
  Participant by{};
};

struct ExecuteAnswer {
  Worked worked;
  ResultMemory::Share held{};
};
struct ExecuteAsked {
  Gid gid;
  uint64_t seq = 0;
  Work work;
  Reply<ExecuteAnswer> reply;
  access::Permit permit{};
};
struct StreamAsked {
  Gid gid;
  uint64_t seq = 0;
  adapters::Statement statement;
  std::shared_ptr<RowStream> stream;
  access::Permit permit{};
};

struct EnlistAnswer {
  Gid gid;
  Duration remaining{};
  std::string kind;
  adapters::BranchStatements statements;
};
struct EnlistAsked {
  Gtrid gtrid;
  std::string open_id;
  std::string resource;
  std::string role;
  AppHeldNews app_held;
  std::optional<Gid> again;
  Reply<EnlistAnswer> reply;
  Participant by{};
};
struct VoteCalled {
  Gid gid;
  std::optional<AppHeldNews> app_held;
  Reply<Verdict> reply;
  Participant by{};
};

// ---- The databases ------------------------------------------------------------------------------

// From the session of a branch.
struct WorkDone {
  Gid gid;
  bool starting = false;                 // The answer to StartTask.
  std::optional<Refusal> start_refusal;  // The database did not begin the branch.
  Worked worked;
  uint64_t rows_affected = 0;      // For a stream.
  ResultMemory::Share share;       // Held for large results.
  std::optional<Refusal> failure;  // Dooms the branch.
  bool session_lost = false;
  std::optional<PrepareAnswered> prepared;  // If the task was to prepare, and all succeeded.
};
struct PrepareDone {
  Gid gid;
  PrepareAnswered answer;
};
struct RollbackDone {
  Gid gid;
  bool session_lost = false;
};

// From a session that finishes: the branch's own, or one of the finish pool.
struct FinishDone {
  Gid gid;
  std::variant<FinishAnswered, DatabaseReached> answer;
};

// From the BranchLookupWorker of a resource.
struct Look {
  adapters::AppHeldBranch branch;
  uint32_t attempt = 0;  // As in LookUp.
};
struct LooksDone {
  std::string resource;
  std::vector<Look> looks;
  // One answer per lookup, or the query's error.
  Result<std::vector<adapters::PrepareAnswer>> answers;
};
struct RoleChecked {
  std::string resource;
  std::string role;
  Status status;
};

// From the lock reader of a resource.
struct LocksRead {
  std::string resource;
  Result<std::vector<branch::LockWait>> waits;
  // Listed after `waits`. Unset if no session is waiting or the listing failed.
  std::optional<std::vector<adapters::PreparedBranch>> prepared{};
};

// From the session reaper of a resource.
struct SessionsRead {
  std::string resource;
  Result<std::vector<branch::OpenSession>> sessions;
  std::map<std::string, std::string> failures{};  // Why sessions could not be ended, by id.
};

// From the watcher of a resource.
struct ResourceProbed {
  std::string resource;
  adapters::ProbeReport report;
};
struct ResourceUnreachable {
  std::string resource;
  bool refused = false;  // The database is reachable, but an administrator must act.
  std::string detail;
  bool standby = false;
};
struct ResourceListed {
  std::string resource;
  std::vector<adapters::PreparedBranch> listed;
  MonotonicTime began;
  bool ask_all = false;
  // Ended branches whose witnesses should have been deleted long ago; some at a time.
  std::vector<Gid> unforgotten{};
};

// From the loss review of a resource: branches that had been committed.
struct BranchesMissing {
  std::string resource;
  std::vector<branch::Inspection> lost{};
  bool earlier = false;  // Includes the oldest recorded commit, so older ones may be missing too.
  std::vector<branch::Inspection> unproven{};  // No evidence shows whether the database has them.
};

// From the inspector of a resource: the result of an operator's request.
struct InspectionDone {
  CoordinatorLink* from = nullptr;
  uint64_t request = 0;
  Result<std::vector<branch::Inspection>> answer;
  std::string position{};  // The database's log position, if requested.
};

// From the inspector: the result of a live check.
struct ExaminationDone {
  CoordinatorLink* from = nullptr;
  link::Examined answer;
  std::string tried{};     // The resource name, if a live check ran.
  std::string identity{};  // Of the connected database. Empty if it is unfit.
};

struct HistoryChecked {
  CoordinatorLink* from = nullptr;
  history::Report report;
};

// From the query desk of a resource.
struct QueryNews {
  CoordinatorLink* from = nullptr;
  link::QueryTold told;
};

// From the outbox of a resource.
struct SealsAsked {
  link::SealQuestion question;
};
struct OutboxChecked {
  std::string resource;
  std::string problem;  // Empty: it is resolved.
};
struct OutboxCommandDone {
  CoordinatorLink* from = nullptr;
  link::OutboxCommandDone done;
};

// ---- The configuration --------------------------------------------------------------------------

struct ResourcesConfigured {
  std::vector<ResourceOptions> resources;  // All of them, including those of services.
};
// The destinations of this resource have changed.
struct DestinationsChanged {
  std::string resource;
};
// The threads of a removed resource have ended, and have posted their last events.
struct ResourceClosed {
  std::string resource;
};

// ---- The coordinators ---------------------------------------------------------------------------

struct LinkWelcomed {
  CoordinatorLink* from = nullptr;
  AgentWelcome welcome;
};
struct LinkMessage {
  CoordinatorLink* from = nullptr;
  AgentOutput said;
};
struct LinkDown {
  CoordinatorLink* from = nullptr;
};

// ---- Votes in three-phase commits ---------------------------------------------------------------

struct JournalForced {
  Journal::ForcedNews news;
};
// By another agent.
struct VotersAsked {
  std::vector<link::VoterAsked> asks;
  std::function<void(std::vector<link::VoterReplied>)> reply;
};
struct VotersReplied {
  std::vector<link::VoterReplied> replies;
};

using Event = std::variant<OpenAsked, ExecuteAsked, StreamAsked, EnlistAsked, VoteCalled, WorkDone,
                           PrepareDone, RollbackDone, FinishDone, LooksDone, RoleChecked, LocksRead,
                           SessionsRead, ResourceProbed, ResourceUnreachable, ResourceListed,
                           BranchesMissing, InspectionDone, ExaminationDone, QueryNews,
                           HistoryChecked, LinkWelcomed, LinkMessage, LinkDown, JournalForced,
                           VotersAsked, VotersReplied, SealsAsked, OutboxChecked, OutboxCommandDone,
                           ResourcesConfigured, DestinationsChanged, ResourceClosed>;
using EventInbox = HelpedInbox<Event>;

// The limit on queued service calls. The driver's other events are bounded by the number of
// sessions, finish tasks and links.
inline constexpr size_t kInboxMax = 10'000;

}  // namespace assent::agent
