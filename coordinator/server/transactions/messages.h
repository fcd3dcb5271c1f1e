// The calls that begin, end and list transactions.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/core/commit_protocol.h"
#include "coordinator/core/transaction_view.h"
#include "coordinator/server/state/link_events.h"
#include "coordinator/server/state/past_transactions.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

// Of a session that is to vote for itself (assent.v1.AppHeld).
struct SessionMark {
  std::string text;  // Empty: its agent votes.
  std::string connection_id{};
  bool tells = false;
};

struct BranchAsked {
  std::string resource;
  std::optional<AppHeldNews> app_held{};
  SessionMark mark{};
};
struct BegunBranch {
  // Nothing: several agents serve the resource, and the one that will hold the session registers.
  std::optional<Gid> gid;
  std::string resource;
  std::string kind;
  bool app_held = false;
  uint64_t holder = 0;  // Incarnation of the agent that is to open it.
  SessionMark mark{};
  link::ServedResource served{};  // App-held: as described by the agent that has to finish it.
};
struct BeginAnswer {
  Gtrid gtrid;
  Duration remaining{};
  // The client key's transaction committed before: `gtrid` is that one.
  bool committed_before = false;
  std::vector<BegunBranch> branches{};
  Mode mode = Mode::kTwoPhase;
  std::optional<TraceContext> trace{};  // For what the service does in it.
};
struct BeginCall {
  Duration timeout{};  // Zero: the default.
  std::string client_key;
  std::string label;
  std::vector<BranchAsked> branches{};
  std::vector<Gid> finished{};  // As in ReportCall.
  Mode mode = Mode::kTwoPhase;  // Or kQuorum.
  Reply<BeginAnswer> reply{};
  std::optional<TraceContext> caller{};
  MonotonicTime came{};  // When the call reached this process.
  std::string from{};    // As rpc::ClientOf.
  uint64_t client = 0;   // As in ClientCame. 0: it does not say.
};

struct PendingBranch {
  Gid gid;
  std::string reason;
  bool yours = false;            // Left to the application.
  std::string later_evidence{};  // As in assent.v1.PendingBranch.
};
struct CommitAnswer {
  Outcome outcome = Outcome::kUnknown;
  bool applied = false;
  std::vector<PendingBranch> pending;
  std::optional<AbortReason> abort;
  bool heuristic = false;
  std::optional<BeginAnswer> next{};  // Of CommitCall::next.
};
struct CommitCall {
  Gtrid gtrid;
  bool wait_for_applied = true;
  std::vector<Ticket> tickets{};
  std::vector<Gid> finished{};      // As in ReportCall.
  std::optional<BeginCall> next{};  // To be begun, if it may be, for work that is about to come.
  Reply<CommitAnswer> reply{};
};

// The application has committed these app-held branches by itself.
struct ReportAnswer {};
struct ReportCall {
  std::vector<Gid> gids;
  Reply<ReportAnswer> reply{};
  std::vector<Gtrid> unused{};  // Begun with a Commit, and not needed.
  uint64_t leaving = 0;         // The client that ends in good order. 0: none does.
};

// A connection over which a client says who it is, by the random number that it gave itself.
struct ClientCame {
  uint64_t connection = 0;  // Never used twice in a process.
  uint64_t client = 0;
  // Of a call that only the leader keeps open: `kept` says that it does, `end` ends it. They run as
  // a Reply does.
  std::function<void()> kept{};
  std::function<void(const Refusal&)> end{};
};
// It has ended, by whatever cause.
struct ClientWent {
  uint64_t connection = 0;
};

struct RollbackAnswer {
  Outcome outcome = Outcome::kUnknown;
  std::optional<AbortReason> abort;
};
struct RollbackCall {
  Gtrid gtrid;
  Reply<RollbackAnswer> reply{};
  std::string message{};  // As in RollbackAsked.
};

struct GetCall {
  Gtrid gtrid;
  Reply<TransactionView> reply{};
};

struct ListAnswer {
  std::vector<TransactionView> transactions;
  bool more = false;
};
struct ListCall {
  uint32_t limit = 100;
  std::vector<ViewState> states;  // Empty: all.
  std::optional<Gtrid> after;
  std::string find{};  // In gtrid or label, whatever the case; empty: all.
  Reply<ListAnswer> reply{};
};

struct PastCall {
  uint32_t limit = 0;
  Reply<PastAnswer> reply{};
};

struct ForgetAnswer {};
struct ForgetCall {
  Gtrid gtrid;
  Reply<ForgetAnswer> reply;
  bool force = false;  // Also while a database lists a branch.
  Operator by{};
};

}  // namespace assent::coordinator
