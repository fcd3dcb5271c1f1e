// What crosses between the shells (gRPC services, agent links, the log) and the driver thread, as
// plain values: no gRPC and no .proto here, so that the driver can be tested, and watched by
// ThreadSanitizer, without either.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/acts/act.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/types/checkup.h"
#include "base/types/query_rows.h"
#include "coordinator/core/answer_fold.h"
#include "coordinator/core/commit_protocol.h"
#include "coordinator/core/decision_table.h"
#include "coordinator/core/inquiry.h"
#include "coordinator/core/resolution.h"
#include "coordinator/core/timeline.h"
#include "coordinator/core/trace_context.h"
#include "coordinator/core/types.h"
#include "coordinator/server/joins/messages.h"
#include "coordinator/server/locks/messages.h"
#include "coordinator/server/state/replies.h"
#include "link/messages.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// ---- Clients ------------------------------------------------------------------------------------

using link::AppHeldNews;
using link::BranchState;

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
  uint32_t groups = 1;                  // As in v1::BeginReply.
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

// The numbers are those of assent.v1.State.
enum class ViewState : uint32_t {
  kActive = 1,
  kPreparing = 2,
  kProposed = 3,
  kCommitted = 4,
  kAborted = 5,
  kEnded = 6,
  kHeuristic = 7,
  kExpired = 8,
};
struct BranchView {
  Gid gid;
  BranchState state = BranchState::kOpen;
  std::string agent;
  std::string detail;
  std::string evidence;
  std::string kind;
  BranchTimeline times{};
};
struct TransactionView {
  Gtrid gtrid;
  std::optional<ViewState> state;  // Nothing: can't be known (a restored group).
  std::optional<Outcome> outcome;
  std::vector<BranchView> branches;
  std::optional<AbortReason> abort;
  std::string label;
  std::string client_key;
  std::string begun_by{};  // As v1::Transaction::begun_by.
  Duration remaining{};
  Duration age{};
  std::optional<Mode> mode;  // Nothing: nobody keeps it.
  std::string progress;      // As v1::Transaction::progress.
  Timeline times{};          // `begun` is not set: nobody here has seen it.
  MonotonicTime now{};       // When `times` were looked at.
  std::optional<TransactionTrace> trace{};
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

// As v1::ListPastReply.
struct PastAnswer {
  std::vector<TransactionView> slowest;
  std::vector<TransactionView> aborted;
};
struct PastCall {
  uint32_t limit = 0;
  Reply<PastAnswer> reply{};
};

struct AgentStatusView {
  std::string agent_id;
  std::string peer;
  std::string version;
  Duration connected{};
  std::vector<std::string> resources;
  bool drained = false;
};
struct AgentTroubleView {
  std::string agent_id;
  std::string problem;
};
struct ResourceStatusView {
  std::string name;
  std::string kind;
  std::string identity;
  std::string server;
  uint32_t agents = 0;
  uint64_t pending_branches = 0;
  std::optional<acts::Act> paused{};  // By whom, and why.
  std::vector<AgentTroubleView> troubles{};
  Duration oldest_pending{};
  Duration oldest_undecided{};
  std::vector<std::string> absent_agents{};
};
struct StatusAnswer {
  std::string cluster;
  std::string cluster_uuid;
  uint32_t group = 0;
  uint64_t incarnation = 0;
  Term term = 0;
  bool leader = false;
  uint64_t applied_index = 0;
  std::vector<AgentStatusView> agents;
  std::vector<ResourceStatusView> resources;
  uint64_t live = 0;
  uint64_t unfinished = 0;
  uint64_t heuristic = 0;
  bool retired = false;
  uint32_t groups = 1;  // As its log has it.
  std::string catalog_incomplete{};
  bool catalog_awaits_upgrade = false;
  uint64_t last_backup_ms = 0;
};
struct StatusCall {
  Reply<StatusAnswer> reply;
};

// ---- Operators ----------------------------------------------------------------------------------

// Who asks for something to be done, and why.
struct Operator {
  std::string who;     // Empty: this program itself, which leaves no record.
  bool named = false;  // Otherwise `who` is only where the call came from.
  std::string reason;
  uint64_t at_ms = 0;  // Since 1970.
};

struct ForgetAnswer {};
struct ForgetCall {
  Gtrid gtrid;
  Reply<ForgetAnswer> reply;
  bool force = false;  // Also while a database lists a branch.
  Operator by{};
};

// An operator's Rollback.
struct EndCall {
  Gtrid gtrid;
  Reply<RollbackAnswer> reply;
  Operator by{};
};

struct PauseAnswer {};
struct PauseCall {
  std::string resource;
  bool pause = true;  // Otherwise it takes new branches again.
  Reply<PauseAnswer> reply;
  Operator by{};
};

struct ListedResource {
  CatalogResource entry;
  std::vector<std::string> connected{};  // The agents that serve it now.
};
struct ResourcesAnswer {
  std::vector<ListedResource> resources{};
  std::string incomplete;  // As Node::WhyCatalogIncomplete.
};
struct ResourcesCall {
  Reply<ResourcesAnswer> reply;
};

struct CatalogAnswer {};
struct CatalogCall {
  CatalogChange change;
  bool force = false;
  Reply<CatalogAnswer> reply{};
  Operator by{};
};

struct DrainAnswer {
  uint64_t live = 0;     // Branches of transactions that are not decided,
  uint64_t pending = 0;  // and of those that are, and have not ended.
};
struct DrainCall {
  std::string agent;
  Duration keep{};
  Reply<DrainAnswer> reply;
  Operator by{};
};

struct ActsAnswer {
  std::vector<acts::Act> acts;  // Newest first.
  bool more = false;
  bool audit = false;
  std::string before;  // The chain before the last of them.
};
struct ActsCall {
  uint32_t limit = 100;
  uint64_t before = 0;  // 0: from the newest.
  Reply<ActsAnswer> reply;
};

// What an operator's act has come to.
struct ActEnded {
  uint64_t number = 0;
  std::string result;
  // Nothing of it may be missing: what one entry has no room for goes on in the next.
  bool whole = false;
};

// Whose database could not tell, and why.
struct UnaskedResource {
  std::string resource;
  std::string agent;
  std::string reason;
};

struct InDoubtView {
  TransactionView transaction;
  Duration decided{};  // So long ago; zero: not known.
  std::vector<branch::Inspection> inspections;
  Advice advice{};
};
struct InDoubtAnswer {
  std::vector<InDoubtView> transactions;
  bool more = false;
  std::vector<UnaskedResource> unasked;
};
struct InDoubtCall {
  std::optional<Gtrid> gtrid;  // Only this one, whatever its state.
  std::string resource;        // Empty: any. So too the label.
  std::string label;
  Duration older_than{};
  uint32_t limit = 100;
  std::optional<Gtrid> after;
  bool inspect = false;
  Reply<InDoubtAnswer> reply;
};

struct Orphan {
  Gid gid;
  std::string listed_by;  // Resource.
  std::string kind;       // Of its database.
  std::optional<std::chrono::milliseconds> prepared_for;
  std::string reason;
  Advice advice{};
};
struct OrphansAnswer {
  std::vector<Orphan> orphans;
  std::vector<UnaskedResource> unasked;
};
struct OrphansCall {
  Reply<OrphansAnswer> reply;
};

struct ResolvedBranch {
  BranchPlan plan;
  std::optional<BranchState> state;  // How it ended, once carried out.
  std::string detail;
};
struct ResolveAnswer {
  std::vector<ResolvedBranch> branches;
  std::string plan;  // To be handed in; empty: nothing is to be done.
  std::vector<UnaskedResource> unasked;
  std::string breaks;  // As in ResolutionPlan.
  // As in assent.v1.ResolveReply.
  std::string asked_by{};
  Duration approve_within{};
  Advice advice{};
};
struct ResolveCall {
  Gtrid gtrid;
  std::optional<Bqual> only;  // Only this branch.
  Wish wish{};
  std::string plan;  // Empty: only says what would happen.
  Reply<ResolveAnswer> reply;
  Operator by{};
};

// What was found when databases and agents were tried, as v1::ExamineReply.
struct Examination {
  std::string resource;  // Empty: the agent itself.
  std::string agent;
  std::string server;
  std::vector<checkup::Check> checks;
};
struct ExamineAnswer {
  std::vector<Examination> examinations;
  std::vector<UnaskedResource> unasked;
};
struct ExamineCall {
  std::vector<std::string> resources;  // Empty: all.
  Reply<ExamineAnswer> reply;
};
// Agents make the tables that they keep in its database.
struct InitResourceCall {
  std::string resource;
  Reply<ExamineAnswer> reply;
  Operator by{};
};

// Where the log of a database stands, in its own words.
struct DatabasePosition {
  std::string resource;
  std::string kind;
  std::string server;
  std::string position;
};
struct BackupPointAnswer {
  std::vector<DatabasePosition> positions;
  std::vector<UnaskedResource> unasked;
  Duration held{};  // So long no decision was made.
};
struct BackupPointCall {
  std::string name;
  Reply<BackupPointAnswer> reply;
  Operator by{};
};
// The log has answered whether this node still led when every database had answered.
struct QuietMomentProved {
  uint64_t number = 0;
  Status status;
};

// One question to many databases.
struct AskAnswer {
  query::Rows rows{};
  std::vector<std::string> resources{};  // Whose answers are in it.
  std::vector<UnaskedResource> unasked;
  Duration held{};  // So long no decision was made.
};
struct AskCall {
  std::string sql;
  std::vector<std::string> resources;  // Names, with `*` and `?`. Empty: all.
  AnswerFold fold;
  Duration limit{};  // Of each database's time.
  // Each transaction is seen in all databases or in none.
  bool consistent = false;
  Reply<AskAnswer> reply;
};

// Who belongs to the group.
struct MembersCall {
  Reply<txlog::GroupProgress> reply;
};

// These members have said that they read the record set.
struct MembersRead {
  uint32_t record_set = 0;
  std::set<uint64_t> members{};
};

struct MembershipAnswer {};
struct ChangeCall {
  txlog::MembershipChange change;
  Reply<MembershipAnswer> reply;
  bool force = false;  // Also where too few voters would be left that answer.
  Operator by{};
};

// Lets live transactions end, for `drain` at most, and then hands the lead over.
struct TransferCall {
  uint64_t to = 0;  // 0: whoever is furthest.
  Duration drain{};
  Reply<MembershipAnswer> reply;
  Operator by{};
  bool spares_live = false;  // Not at all where some have not ended by then.
};

// The state of the group as a snapshot would hold it, and what it is of.
struct BackupAnswer {
  GroupStart group;
  Term term = 0;
  txlog::Index index = 0;  // Every entry up to here is in it.
  uint64_t decisions = 0;
  uint64_t unfinished = 0;
  std::string state;
};
struct BackupCall {
  Reply<BackupAnswer> reply;
};
// The log has answered whether this node still led when the call came.
struct BackupProved {
  Status status;
  Reply<BackupAnswer> reply;
  Term term = 0;            // When the call came.
  std::vector<Gtrid> ends;  // Whose END is on its way, and should be in the backup.
};

// ---- Other groups -------------------------------------------------------------------------------

struct SetGroupsAnswer {};
struct SetGroupsCall {
  uint32_t count = 1;  // That are to begin transactions.
  Reply<SetGroupsAnswer> reply;
  Operator by{};
};

// As this node's copy of the log of group 0 has it.
struct LayoutTold {
  GroupLayout layout;
};

// This node's copy of another group's log has applied it.
struct NoteHeard {
  uint32_t group = 0;
  Term term = 0;  // Of its entry.
  GroupNote note;
};

// ---- Agents -------------------------------------------------------------------------------------

// One connection of an agent; never used twice in a process.
using LinkId = uint64_t;

using link::AgentHello;
using link::AgentInput;
using link::AgentOutput;
using link::AgentWelcome;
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
  // When the agent was last heard of, a heartbeat at least.
  virtual MonotonicTime LastHeard() const = 0;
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

// ---- The log ------------------------------------------------------------------------------------

struct LogSnapshot {
  txlog::Index index = 0;
  Term term = 0;
  std::string state;
};
struct LogApplied {
  std::vector<txlog::Applied> entries;
};
struct LogLeadership {
  Term term = 0;
  bool leader = false;
};
struct SnapshotWanted {};
struct LogGroup {
  txlog::Group group;
};
// The log has answered TransferLeadership.
struct TransferAnswered {
  Status status;
};

// A proposal was answered. What it was about:
struct DecisionProposal {
  Gtrid gtrid;
};
struct HeuristicProposal {
  Heuristic record;
};
struct EndProposal {
  std::vector<Gtrid> gtrids;
};
struct ForgetProposal {
  Gtrid gtrid;
};
struct TickProposal {};
struct StartProposal {};
// Of a three-phase commit: its voters, what the group is asked as one of them, and the outcome.
struct BeginProposal {
  Gtrid gtrid;
};
struct AskProposal {
  Gtrid gtrid;
};
struct OutcomeProposal {
  Gtrid gtrid;
};
struct ActProposal {
  std::string chain;  // The act's own.
};
struct LockProposal {
  std::vector<LockChange> changes;
};
struct GroupsProposal {};
struct KeysProposal {};
struct CatalogProposal {};
struct NoteProposal {};  // Nothing depends on its fate.
using Proposal =
    std::variant<DecisionProposal, HeuristicProposal, EndProposal, ForgetProposal, TickProposal,
                 StartProposal, BeginProposal, AskProposal, OutcomeProposal, ActProposal,
                 LockProposal, GroupsProposal, KeysProposal, CatalogProposal, NoteProposal>;
struct ProposalAnswered {
  Proposal about;
  txlog::Fate fate = txlog::Fate::kInDoubt;
};

// ---- All of it ----------------------------------------------------------------------------------

using DriverEvent =
    std::variant<BeginCall, ResourcesCall, CatalogCall, MembersRead, BackupTaken, CommitCall,
                 ReportCall, RollbackCall, GetCall, ListCall, PastCall, StatusCall, ForgetCall,
                 EndCall, PauseCall, DrainCall, ActsCall, ActEnded, InDoubtCall, OrphansCall,
                 ResolveCall, ExamineCall, InitResourceCall, BackupPointCall, QuietMomentProved,
                 AskCall, MembersCall, ChangeCall, TransferCall, BackupCall, BackupProved,
                 LinkOpened, LinkInput, LinkClosed, LogSnapshot, LogApplied, LogLeadership,
                 SnapshotWanted, LogGroup, TransferAnswered, ProposalAnswered, ClientCame,
                 ClientWent, AcquireLockCall, ReleaseLockCall, RenewLeaseCall, CheckLockCall,
                 WatchLockCall, ListLocksCall, LockCallerGone, SetGroupsCall, LayoutTold, NoteHeard,
                 StartJoinCall, FinishJoinCall>;

}  // namespace assent::coordinator
