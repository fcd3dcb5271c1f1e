// The messages between agents and coordinators (assent/v1/agent_link.proto), as plain values: no
// gRPC and no .proto here, so that the drivers of both can be tested, simulated and checked by
// ThreadSanitizer without either. link/wire.h has their wire format.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/types/access_report.h"
#include "base/types/checkup.h"
#include "base/types/inspection.h"
#include "base/types/query_rows.h"
#include "link/journal_report.h"
#include "link/outbox_messages.h"
#include "link/words.h"
#include "quorum/ballot.h"
#include "quorum/voter_place.h"

namespace assent::link {

// The application's session that holds an app-held branch, and the branch's finisher.
struct AppHeldNews {
  std::string connection_id;  // The database's session id; may be empty.
  Finisher finisher = Finisher::kAgent;
  Duration age{};  // The session has had this id for at least this long.
  bool promoted = false;
  std::string local_name{};

  bool operator==(const AppHeldNews&) const = default;
};

// ---- The beginning of a link --------------------------------------------------------------------

struct ServedResource {
  std::string name;
  std::string kind;
  std::string identity;
  std::string server;
  std::string user{};            // The agent's database user. Older agents leave it empty.
  std::string names_database{};  // As in assent.v1.ServedResource.
  bool outbox = false;
  bool service = false;

  bool operator==(const ServedResource&) const = default;
};
struct AgentHello {
  std::string agent_id;
  uint64_t incarnation = 0;
  std::vector<ServedResource> resources;
  std::string cluster_uuid;  // Empty: not pinned yet.
  uint64_t group_incarnation = 0;
  std::string version;
  std::string peer;  // As the coordinator sees it.
  // Where other agents ask it about its votes in three-phase commits; empty: it takes part in none.
  std::string voter_address{};
  bool inspects = false;  // It answers InspectAsked.
  // Every resource of its configuration, served or not. Empty: it answers no ExamineAsked.
  std::vector<std::string> configured{};
  bool queries = false;          // It answers QueryAsked.
  bool overrules = false;        // It supports FinishOrder::overrule.
  bool makes_tables = false;     // It supports ExamineAsked::make_tables.
  uint32_t group = 0;            // The group that the link is for.
  bool reports_journal = false;  // It answers InspectAsked::journal.
  bool enforces_policy = false;
  bool reads_one_phase = false;  // It answers InspectAsked::one_phase.
  bool runs_batches = false;
  bool recalls_votes = false;  // It supports PrepareOrder::recall_from.
  bool isolates = false;       // It supports GlobalIsolation.
  bool checks_history = false;
  std::string client_address{};  // Of its BranchService; empty if unknown.
  bool manages_outboxes = false;
  bool takes_partial_grants = false;
  std::vector<std::string> leaving{};  // As in assent.v1.Hello.
  // Set by the coordinator: the resources that it has removed from this hello for lack of a grant.
  std::vector<std::string> withheld{};
};

inline std::string WhyWithheld(const std::string& resource) {
  return "the access policy does not grant it to this agent: add \"" + resource +
         "\" to `resources` in the agent's section, and run assentctl policy apply";
}

struct GroupIdentity {
  std::string cluster;
  std::string cluster_uuid;
  uint32_t group = 0;
  uint64_t incarnation = 0;
};
struct LeadershipNews {
  Term term = 0;
  bool leader = false;
  std::optional<uint64_t> next_seq{};  // Of the leader's next gtrid. Older leaders send none.

  // Whether it is the same leadership, regardless of the time of the report.
  bool operator==(const LeadershipNews& other) const {
    return term == other.term && leader == other.leader;
  }
};
// A node of the group, and where agents find it.
struct GroupNode {
  uint64_t id = 0;
  std::string address;  // "host:port".
};
struct AgentWelcome {
  GroupIdentity group;
  LeadershipNews leadership;
  std::vector<GroupNode> members{};
  uint64_t node_id = 0;  // The welcoming node; 0 if it is not reported.
  bool takes_lock_waits = false;
  uint32_t groups = 1;  // The number of groups at that node, each with its own link.
  access::PolicyRecord policy{};
  std::vector<std::string> withheld{};  // As in AgentHello.
};

// ---- Messages from an agent, sent singly or in batches ------------------------------------------

struct RegisterAsked {
  uint64_t request = 0;
  Gtrid gtrid;
  std::string resource;
  std::optional<AppHeldNews> app_held{};
  std::optional<Gid> again{};
};
struct VoteCast {
  Gid gid;
  Vote vote = Vote::kNo;
  std::string evidence;
  BranchFailure failure;
  history::Stamp stamp{};
};
struct LostReported {
  Gid gid;
  BranchFailure failure;
};
struct FinishReported {
  Gid gid;
  BranchState state = BranchState::kCommitting;
  std::string detail;
  bool unlisted = false;  // The agent has not found the branch prepared since the decision.
};
// Asks for the outcome of a prepared branch that the database lists.
struct Inquiry {
  Gid gid;
  std::string evidence{};  // From the listing.
  // Its journal has a vote of a three-phase commit, whether the database lists the branch or not.
  bool voter = false;
};
struct VoterReplied {
  Gid gid;
  quorum::Answer answer;
};
// The answer to InspectAsked, or a part of it.
struct Inspected {
  uint64_t request = 0;
  std::vector<branch::Inspection> branches{};
  bool more = false;      // Others follow.
  std::string problem{};  // Why the database could not be asked.
  std::string position{};
  JournalReport journal{};
};
// The answer to ExamineAsked.
struct Examined {
  uint64_t request = 0;
  std::string server{};  // "PostgreSQL 15.18"; empty if unknown.
  std::vector<checkup::Check> checks{};
  std::string problem{};  // Why the examination did not run.
};
// The start of a query, or a part of its result.
struct QueryTold {
  uint64_t request = 0;
  bool begun = false;  // Later commits are not in the result.
  query::Rows rows{};
  bool more = false;         // Other parts follow.
  uint64_t rows_in_all = 0;  // With the last part, to detect parts lost on a broken link.
  std::string problem{};     // Why there is no answer.
};
// `waiter` is blocked until `holder` ends.
struct LockWait {
  Gtrid waiter;
  Gtrid holder;
  uint64_t wait = 0;  // Identifies this wait.

  auto operator<=>(const LockWait&) const = default;
};
// All waits of one sample of a database. Replaces the previous sample.
struct LockWaits {
  std::string resource;
  uint64_t round = 0;  // The newest LocksAsked received before the sample began; 0: none.
  std::vector<LockWait> waits{};

  bool operator==(const LockWaits&) const = default;
};
// Why an agent can't serve a configured database.
struct ResourceTrouble {
  std::string resource;
  std::string problem;  // Empty: the problem is resolved.
};
// An agent's answer to AgentOutput::absent.
struct Claim {
  Gid gid;
  // kCommitted or kRolledBack: this agent did that. kHazard: it has no record of either.
  // kCommitting: it was about to commit, and has no confirmation.
  BranchState state = BranchState::kHazard;
};
// Whether a caller without a token began or has joined a live transaction.
struct OwnerQuestion {
  uint64_t request = 0;
  Gtrid gtrid;
  std::vector<std::string> identities;
  std::string action;
};

// The answer to BatchPart.
struct BatchPartDone {
  Gtrid gtrid;
  Refusal refusal{};  // With the status OK: the branch was opened.
  std::optional<BranchFailure> failure{};
  // With `failure`: the statement's index in the part, and whether it only missed its `expect`.
  std::optional<uint32_t> failed_statement{};
  bool unexpected = false;
  std::optional<Ticket> ticket{};
  std::string results{};  // An encoded assent.v1.BatchReply with only `results`.
};

struct AgentInput {
  std::vector<RegisterAsked> registers;
  std::vector<VoteCast> votes;
  std::vector<LostReported> lost;
  std::vector<FinishReported> finished;
  std::vector<Inquiry> inquiries;
  std::vector<VoterReplied> voter_replies{};
  std::vector<Inspected> inspected{};
  std::vector<Examined> examined{};
  std::vector<QueryTold> queried{};
  std::vector<LockWaits> lock_waits{};
  std::vector<ResourceTrouble> troubles{};
  std::vector<Claim> claims{};
  std::vector<OwnerQuestion> owner_questions{};
  std::optional<access::Report> access{};
  std::vector<BatchPartDone> batch_parts{};
  std::vector<history::Report> histories{};
  std::vector<SealQuestion> seal_questions{};
  std::vector<OutboxCommandDone> outbox_commands{};
  std::vector<std::string> removals{};  // As in assent.v1.AgentMessage.

  bool empty() const {
    return registers.empty() && votes.empty() && lost.empty() && finished.empty() &&
           inquiries.empty() && voter_replies.empty() && inspected.empty() && examined.empty() &&
           queried.empty() && lock_waits.empty() && troubles.empty() && claims.empty() &&
           owner_questions.empty() && !access && batch_parts.empty() && histories.empty() &&
           seal_questions.empty() && outbox_commands.empty() && removals.empty();
  }
};

// ---- Messages to an agent, sent in one batch ----------------------------------------------------

struct RegisterAnswer {
  uint64_t request = 0;
  std::optional<Gid> gid;  // nullopt: refused.
  Duration remaining{};
  Refusal refusal;
  bool serializable = false;
  bool promoted = false;
};
struct PrepareOrder {
  Gid gid;
  Duration remaining{};
  std::optional<AppHeldNews> app_held{};
  // Of a three-phase commit: all voters, this branch among them.
  std::vector<quorum::VoterPlace> voters{};
  // Of a parallel commit that a later leader resumes: the incarnation that held the branch.
  uint64_t recall_from = 0;
};
struct FinishOrder {
  Gid gid;
  bool commit = false;
  std::string evidence{};
  std::optional<AppHeldNews> app_held{};
  // An operator's order, against the decision that the agent is executing.
  bool overrule = false;
  bool deadlock = false;  // With an abort: its cause is a deadlock.
  bool missing = false;   // With a commit: the application's commit did not find the branch.
};
struct InquiryReply {
  Gid gid;
  AgentAnswer answer = AgentAnswer::kRetry;
  std::string evidence;
  bool missing = false;  // As in FinishOrder.
};
struct VoterAsked {
  Gid gid;
  quorum::Request request;
  // From the coordinator that leads: the incarnation of the agent that was to vote; 0: unknown.
  uint64_t enlisted_in = 0;
};
struct InspectedBranch {
  Gid gid;
  std::string evidence{};  // The evidence of its vote, if recorded.
};
// An operator's request to inspect these prepared branches.
struct InspectAsked {
  uint64_t request = 0;
  std::string resource;
  std::vector<InspectedBranch> branches{};
  bool list_all = false;  // Also list the cluster's branches of every resource.
  bool position = false;  // Return only the database's log position.
  // Asks the agent instead, about the transactions of `branches` and those of other incarnations.
  bool journal = false;
  bool one_phase = false;  // The branches commit without a PREPARE.
};
// An operator's request to examine a database with a trial branch.
struct ExamineAsked {
  uint64_t request = 0;
  std::string resource{};  // Empty: the agent examines itself.
  // Only creates the agent's tables there, without a trial.
  bool make_tables = false;
  bool guard = false;  // As in assent.v1.ExamineResource.
};
// A query to run on the agent's database.
struct QueryAsked {
  uint64_t request = 0;
  std::string resource;
  std::string sql;
  Duration limit{};         // How long the database may be silent.
  bool of_primary = false;  // Only from a server that has every commit.
  bool authorized = false;  // The node has checked the caller against an access policy.
};
struct AppSession {
  std::string connection_id;
  Gtrid gtrid;
  std::optional<Bqual> bqual{};
  std::chrono::milliseconds age{0};  // Of connection_id.
  bool promoted = false;
  std::string local_name{};
};
// Requests an immediate sample of this database's lock waits.
struct LocksAsked {
  std::string resource;
  uint64_t round = 0;                  // Never less than before.
  std::vector<AppSession> sessions{};  // All sessions that applications hold there.
};
struct OwnerAnswer {
  uint64_t request = 0;
  Refusal refusal{};  // With the status OK: yes.
};

// The statements of a Batch call for one resource: a call of Open on behalf of the client.
struct BatchPart {
  Gtrid gtrid;
  std::optional<Gid> gid{};  // If Begin has registered the branch, for the incarnation `holder`.
  uint64_t holder = 0;
  Duration remaining{};
  std::string statements{};  // An encoded assent.v1.BatchRequest with `statements` and `isolation`.
  bool read_only = false;
  uint64_t result_bytes_max = 0;
  // The caller.
  std::string client{};
  std::vector<std::string> identities{};
  std::string serial{};
  std::string token{};
};

struct AgentOutput {
  std::optional<LeadershipNews> leadership;
  std::optional<std::vector<GroupNode>> members;
  std::vector<RegisterAnswer> registered;
  std::vector<PrepareOrder> prepares;
  std::vector<FinishOrder> finishes;
  std::vector<InquiryReply> answers;
  std::vector<Gid> forget;
  std::vector<VoterAsked> voter_asks{};
  std::vector<InspectAsked> inspects{};
  std::vector<ExamineAsked> examines{};
  std::vector<QueryAsked> queries{};
  std::vector<LocksAsked> lock_looks{};
  std::vector<Gid> absent{};                // Asks whether the agent finished these branches.
  std::vector<std::string> app_finished{};  // As in JournalReport.
  std::vector<OwnerAnswer> owner_answers{};
  std::optional<access::PolicyRecord> policy{};
  std::vector<BatchPart> batch_parts{};
  std::vector<history::Query> history_checks{};
  std::vector<SealAnswer> seal_answers{};
  std::vector<OutboxCommand> outbox_commands{};
  std::vector<std::string> probes{};    // Resources to probe again.
  std::vector<std::string> released{};  // As in assent.v1.CoordinatorMessage.

  bool empty() const {
    return !leadership && !members && registered.empty() && prepares.empty() && finishes.empty() &&
           answers.empty() && forget.empty() && voter_asks.empty() && inspects.empty() &&
           examines.empty() && queries.empty() && lock_looks.empty() && absent.empty() &&
           app_finished.empty() && owner_answers.empty() && !policy && batch_parts.empty() &&
           history_checks.empty() && seal_answers.empty() && outbox_commands.empty() &&
           probes.empty() && released.empty();
  }
};

}  // namespace assent::link
