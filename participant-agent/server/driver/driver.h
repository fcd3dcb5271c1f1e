// The driver: one thread that owns every branch of this agent, the journal, and what is known of
// coordinators and resources. All others post events into its inbox; it performs what the cores
// answer. No decision of the protocol is made here. It knows neither gRPC nor threads, and is told
// the time: the simulator runs it too.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/common/kinds.h"
#include "adapters/resource_manager.h"
#include "base/clock.h"
#include "base/log/log.h"
#include "participant-agent/core/branch.h"
#include "participant-agent/core/claims.h"
#include "participant-agent/core/cluster_binding.h"
#include "participant-agent/core/coordinator_list.h"
#include "participant-agent/core/lock_watch.h"
#include "participant-agent/core/news.h"
#include "participant-agent/core/recovery_scan.h"
#include "participant-agent/core/session_shares.h"
#include "participant-agent/core/work_sequence.h"
#include "participant-agent/journal/journal.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/state/agent_metrics.h"
#include "participant-agent/server/state/coordinator_link.h"
#include "participant-agent/server/state/database.h"
#include "participant-agent/server/state/events.h"
#include "participant-agent/server/state/voter_seats.h"

namespace assent::agent {

// Reaches the database of a resource, for gids of `cluster`. Null is not allowed.
using DatabaseFactory = std::function<std::unique_ptr<Database>(
    const ResourceOptions& resource, const std::string& cluster, ResourceMetrics& metrics)>;

class Driver final : private VoterSeats::Branches {
 public:
  // All arguments must outlive it, also that of DialWith.
  Driver(const Options& options, Journal& journal, const Clock& clock, DatabaseFactory factory,
         EventInbox& inbox);
  ~Driver() override;

  // Before Run or Begin: how to reach agents of other branches when no coordinator leads. Without
  // it this one takes part in no three-phase commit.
  void AskVotersWith(VoterPeers& peers) { seats_.AskWith(peers); }
  // Before Run or Begin: how the agent looks at its own machine, without blocking. Without it, it
  // can't be examined itself.
  void LookAtSelfWith(std::function<std::vector<checkup::Check>()> look) {
    look_at_self_ = std::move(look);
  }
  // Before Run or Begin: dials the coordinators of the options. Their hello is set by those.
  void DialWith(Dialler& dialler);

  // Until the inbox is closed. Then interrupts work, closes all sessions (unprepared branches roll
  // back) and refuses the calls that wait.
  void Run();

  // What Run does, for tests that decide what time it is: Begin once, then HandlePending whenever
  // something was posted, and when it said at the latest.
  void Begin();
  MonotonicTime HandlePending() { return Round(inbox_.TakeAll()); }

  // Any thread.
  const AgentMetrics& metrics() const { return metrics_; }

  // Branches over and done that are remembered, so that repeats are answered from memory.
  static constexpr size_t kRememberedMax = 20'000;
  // Branches of one resource that are at work, on sessions of this agent and of applications.
  static constexpr size_t kAtWorkMax = 10'000;
  // Of large answers that are kept for repeats. A branch whose answer had to go can't repeat it.
  static constexpr size_t kLargeAnswersMax = size_t{64} << 20;

 private:
  // A resource of the configuration, once its cluster is known.
  struct Resource {
    Resource(const ResourceOptions& o, Duration inquiry_age, uint64_t seed)
        : options(o), scan(inquiry_age), locks(seed) {}
    const ResourceOptions& options;
    std::unique_ptr<Database> database;
    std::vector<Look> looks;      // Gathered; looked at when the round is over.
    std::set<std::string> roles;  // That this agent may finish for.
    RecoveryScan scan;
    std::set<Gid> unforgotten;  // As the table of witnesses had them: the group was asked.
    std::set<Gid> witnessed;    // Rows of that table from other incarnations: they prove commits.
    LockWatch locks;
    bool works_long = false;  // One of its branches does, as LockWatch has it.
    std::optional<adapters::ProbeReport> report;
    std::string refusal;      // Why it is not served, from findings; empty: it may be.
    std::string unreachable;  // Why it can't be reached now.
    bool refuses_us = false;  // With that: it is there, and a person must act.
    std::string problem;      // That it is served with, as the last probe or doctor found it.
    size_t lost = 0;          // Commits of this agent that it lacks,
    Gtrid last_lost;          // and the last of them.
    std::string trouble;      // The last that coordinators were told of it.
    size_t open = 0;          // Branches open or preparing.
    size_t prepared = 0;      // Branches prepared or finishing, known to the driver.
  };

  // One Open, from its first call to the end of its branch.
  struct Opening {
    Gtrid gtrid;
    std::string key;
    Resource* resource = nullptr;
    Session* session = nullptr;     // Until its branch has it.
    uint64_t request_id = 0;        // While it is being registered; 0: it never was.
    MonotonicTime registers_until;  // So long at most.
    adapters::StartOptions start;   // With the work, until it begins.
    Work work;
    std::vector<Reply<OpenAnswer>> waiting;
    std::optional<OpenAnswer> answer;
    bool results_dropped = false;  // Of the answer: they were large.
    // Set: it is an Enlist, and these are its calls and its answer.
    struct Enlisting {
      AppHeldNews app_held;
      std::optional<Gid> again;
      std::string role;
      bool role_unchecked = false;
      std::vector<Reply<EnlistAnswer>> waiting;
      std::optional<EnlistAnswer> answer;
    };
    std::optional<Enlisting> enlisting;
  };

  // Of an app-held branch: which session of the database holds it.
  struct AppSession {
    std::string connection_id;
    bool finishes = false;
    MonotonicTime named;  // When, at the latest.
  };

  struct Live {
    Branch core;
    Resource* resource = nullptr;
    Session* session = nullptr;
    std::string open_key;
    MonotonicTime deadline;
    MonotonicTime since;        // When the phase last changed.
    MonotonicTime works_since;  // The statement that runs, or ran last.
    WorkSequence sequence;
    std::vector<Reply<ExecuteAnswer>> waiting;  // Of the seq that runs.
    std::shared_ptr<RowStream> stream;          // Set: that seq is an ExecuteStream.
    Worked stored;                   // Of the last seq, unless Open ran it: then it is there.
    bool streamed = false;           // The last seq was an ExecuteStream, which nobody stores.
    size_t stored_bytes = 0;         // If it is large.
    bool stored_dropped = false;     // It was large.
    bool started_with_work = false;  // Open ran statements.
    std::optional<Verdict> verdict;  // What the answer to the work shall say of its vote.
    bool left_behind = false;  // Found prepared, and decided before: nobody waits for it here.
    bool forgotten = false;  // By its group, which had logged its end, while it was finished here.
    std::optional<AppSession> app;
    std::vector<Reply<Verdict>> votes;  // Until the look is done.
    // Against a commit, and judged by a witness that may have been deleted after the transaction
    // ended elsewhere. So each leader is asked before it is told.
    enum class Rollback : uint8_t {
      kUntold,
      kAsked,
      kCertain,   // The transaction has not ended.
      kUnproven,  // The group can't tell whether it has: told as a hazard.
    };
    Rollback rollback = Rollback::kUntold;
  };

  // One group of coordinators at one node.
  struct Peer {
    CoordinatorLink* link = nullptr;
    uint32_t group = 0;
    bool left = false;  // For good.
    bool accepted = false;
    bool leader = false;
    uint64_t term = 0;
    bool takes_lock_waits = false;
    AgentInput out;  // Gathered; sent when the round is over.
  };

  enum class TimerKind : uint8_t { kDeadline, kRegister, kGrace };
  struct Timer {
    MonotonicTime at;
    TimerKind kind = TimerKind::kDeadline;
    Gid gid;
    uint64_t request_id = 0;
    auto operator<=>(const Timer&) const = default;
  };

  // driver.cc: the loop, branches and their actions.
  // Answers when there is something to do again at the latest.
  MonotonicTime Round(std::vector<Event> events);
  void FireTimers(MonotonicTime now);
  void FlushLinks();
  void FlushLooks();
  void LookAtSelf(MonotonicTime now);
  void PublishGauges();
  // A log line, unless the last one of this event and subject said the same not long ago.
  void LogNews(LogLevel level, std::string_view event, const std::string& subject,
               std::initializer_list<LogField> fields);
  void Shutdown();
  Live* Find(const Gid& gid);
  void Deliver(const Gid& gid, Live& live, const BranchEvent& event);
  void Account(const Gid& gid, Live& live, Branch::Phase before);
  static size_t* CounterOf(Resource& resource, Branch::Phase phase);
  void Retire(const Gid& gid);
  void DropLargeAnswers(Live& live);
  void KeepLargeAnswer(const Gid& gid, Live& live, size_t bytes);
  void Erase(const Gid& gid);
  void Perform(const Gid& gid, Live& live, const InterruptWork& action);
  void Perform(const Gid& gid, Live& live, const RunPrepare& action);
  void Perform(const Gid& gid, Live& live, const RollBackSession& action);
  void Perform(const Gid& gid, Live& live, const ReleaseSession& action);
  void Perform(const Gid& gid, Live& live, const SendVote& action);
  void Perform(const Gid& gid, Live& live, const SendLost& action);
  void Perform(const Gid& gid, Live& live, const WriteWill& action);
  void Perform(const Gid& gid, Live& live, const WriteDone& action);
  void Perform(const Gid& gid, Live& live, const EraseWill& action);
  void Perform(const Gid& gid, Live& live, const FinishOnSession& action);
  void Perform(const Gid& gid, Live& live, const FinishInPool& action);
  void Perform(const Gid& gid, Live& live, const ReachDatabase& action);
  void Perform(const Gid& gid, Live& live, const SendFinished& action);
  void Perform(const Gid& gid, Live& live, const AnswerVote& action);
  void Perform(const Gid& gid, Live& live, const LookUp& action);
  void Perform(const Gid& gid, Live& live, const AwaitApplication& action);

  // driver_work.cc: calls of services.
  void On(OpenAsked& event);
  void On(ExecuteAsked& event);
  void On(StreamAsked& event);
  void On(WorkDone& event);
  void On(PrepareDone& event);
  void On(RollbackDone& event);
  void On(FinishDone& event);
  std::optional<CallError> WhyNotServed(const std::string& name) const;
  std::optional<CallError> WhyNotJournaled() const;
  std::optional<CallError> WhyNotBegun(const Gtrid& gtrid) const;
  std::optional<CallError> WhyNoRoom(const std::string& name, const Resource& resource) const;
  std::optional<CallError> WhyTooBusy(const std::string& name, const Resource& resource) const;
  // None: a session is free, and is the transaction's now.
  std::optional<CallError> WhyNoSession(const std::string& name, const Gtrid& gtrid,
                                        const std::string& client);
  void GiveSession(Resource& resource, const Gtrid& gtrid, Session* session);
  // Of a branch that Begin registered.
  std::optional<CallError> WhyNotOpened(const Gid& gid, const Resource& resource) const;
  // Takes it for opened, unless it may have been opened before.
  std::optional<CallError> WhyNotOnce(const Gid& gid, uint64_t holder);
  void Register(Opening& opening);
  Live& Track(const Gid& gid, Opening& opening, Duration remaining);
  void BeginWork(const Gid& gid, Opening& opening, Duration remaining);
  // The answer of the last seq; nothing if it is not kept any more.
  std::optional<Worked> Replay(const Live& live) const;
  void SendRegister(const Opening& opening);
  void StopRegistering(const Opening& opening);
  void Registered(const link::RegisterAnswer& registered);
  void RefuseOpening(const std::string& key, const CallError& error);
  void AnswerOpening(Opening& opening, const Live& live, const ResultMemory::Share& share);
  Duration Remaining(MonotonicTime deadline) const;
  static void SayInterrupted(const Refusal& why, WorkDone* done);
  CallError WhyNoWork(const Live& live) const;
  // Nothing: the branch can run `seq` now.
  std::optional<CallError> WhyNotNext(const Live& live, uint64_t seq) const;
  CallError UnknownBranch(const Gid& gid) const;

  // driver_app_held.cc: branches that applications hold.
  void On(EnlistAsked& event);
  void On(VoteCalled& event);
  void On(LooksDone& event);
  void On(RoleChecked& event);
  void Enlisted(const Gid& gid, Opening& opening, Duration remaining);
  // One that this agent has not heard of, or no more.
  Live& AdoptAppHeld(const Gid& gid, Resource& resource, const AppSession& app);
  adapters::AppHeldBranch AppHeldOf(const Gid& gid, const AppSession& app) const;
  AppSession SessionOf(const AppHeldNews& app_held) const;
  void NoteAppHeld(Live& live, const AppHeldNews& app_held);
  void AnswerVotes(Live& live, const CallError& error);

  // driver_locks.cc: who waits for whom.
  // Answers when it is to be called again at the latest.
  MonotonicTime WatchLocks(MonotonicTime now);
  MonotonicTime FindLongWork(MonotonicTime now);
  void LookAtLocks(Resource& resource, link::LocksAsked asked, uint32_t group);
  void On(LocksRead& event);
  LockWatch::Owners OwnersOf(const Resource& resource);

  // driver_inspect.cc: what operators want to know.
  void Inspect(Peer& peer, const link::InspectAsked& asked);
  void On(InspectionDone& event);
  void On(BranchesMissing& event);
  void Examine(Peer& peer, const link::ExamineAsked& asked);
  void On(ExaminationDone& event);
  void Query(Peer& peer, const link::QueryAsked& asked);
  void On(QueryNews& event);

  // driver_evidence.cc: what the journal tells a leader.
  std::vector<link::BranchFact> FactsFor(const link::InspectAsked& asked) const;
  void ReportJournal(Peer& peer, const link::InspectAsked& asked);
  void RepeatJournal(Peer& peer);

  // driver_voters.cc: votes in three-phase commits.
  void On(JournalForced& event) { journal_.Forced(event.news); }
  void On(VotersAsked& event);
  void On(VotersReplied& event);
  bool IsUnasked(const Gid& gid) override;
  void GiveUp(const Gid& gid) override;
  void End(const Gid& gid, quorum::Value outcome) override;
  void AnswerVoters(Peer& peer, const std::vector<link::VoterAsked>& asks);
  // Of a branch of which the database keeps no trace. False: it is no such branch.
  bool FinishReader(const link::FinishOrder& order);
  static bool IsPreparedLater(const Gid& gid);
  void FinishWithOwnEvidence(link::FinishOrder order);
  // What a new leader must hear of votes that it may know nothing of.
  void TellSeats(Peer& peer);

  // driver_link.cc: coordinators and resources.
  void On(LinkWelcomed& event);
  void On(LinkSaid& event);
  void On(LinkDown& event);
  void On(ResourceProbed& event);
  void On(ResourceUnreachable& event);
  void On(ResourceListed& event);
  void SayReady(const std::string& name);
  bool CheckPin(Peer& peer, const link::GroupIdentity& group);
  void Dial(const std::string& target, uint32_t group = 0);
  // The node at `target` has so many groups.
  void DialFurther(const std::string& target, uint32_t groups);
  void SayHelloTo(const Peer& peer);
  // What keeps us from a database, to whoever shows it to operators.
  void TellTrouble(const std::string& name);
  void Redial(const CoordinatorList::Change& change);
  void LeaveOthers(const Peer& welcome);
  void SetLeadership(Peer& peer, const link::LeadershipNews& leadership);
  void LeaderCame(Peer& peer);
  void Prepare(Peer& peer, const link::PrepareOrder& order);
  void Finish(const link::FinishOrder& order);
  // `latest`: by the latest leader.
  void Answered(const link::InquiryReply& answer, bool latest);
  // True: the answer is only about the witness of a branch.
  bool AnsweredOfWitness(Resource& resource, const link::InquiryReply& answer, bool latest);
  void Forget(const Gid& gid);
  void AnswerAbsent(Peer& peer, const Gid& gid);
  // Null, and a log line, if it is no gid of this agent's cluster and resources.
  Resource* ResourceOf(const Gid& gid);
  Live& Adopt(const Gid& gid, Resource& resource, const std::string& evidence);
  void StartResources();
  void SayHello();
  size_t PreparedLimit(const Resource& resource) const;
  static const adapters::Kind& KindOf(const Resource& resource);
  static bool TiesPrepared(const Resource& resource);
  Peer* PeerOf(const CoordinatorLink* from);
  // The leader of this group that an agent may talk to now, or null.
  Peer* Leader(uint32_t group = 0);
  Peer* LeaderOf(const Gtrid& gtrid) { return Leader(gtrid.group < groups_ ? gtrid.group : 0); }
  bool AllAreLed() const;

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  const DatabaseFactory factory_;
  EventInbox& inbox_;
  AgentMetrics metrics_;  // Outlives the sessions that resources_ owns.
  Dialler* dialler_ = nullptr;
  CoordinatorList coordinators_;
  std::deque<Peer> peers_;
  uint32_t groups_ = 1;  // So many the cluster has, as far as any node has told.
  std::function<std::vector<checkup::Check>()> look_at_self_;
  AgentHello hello_;  // The last that was said.
  // A hello is owed, and waits until then at most for the databases to be probed.
  std::optional<MonotonicTime> hello_due_;
  ClusterBinding binding_;
  SessionShares shares_;
  News news_;
  Claims claims_;

  VoterSeats seats_;

  std::unordered_map<Gid, Live> live_;
  std::deque<Gid> retired_;  // Over, oldest first; no forget is to come for them.
  std::deque<Gid> large_;    // With large answers that are kept for repeats, newest first.
  std::unordered_map<std::string, Opening> openings_;
  std::unordered_map<uint64_t, std::string> registering_;  // Request id to key.
  uint64_t next_request_id_ = 1;
  std::set<Timer> timers_;       // Of branches at work, of registrations, and of aborts.
  MonotonicTime long_work_due_;  // When FindLongWork is to be called again.
  bool told_full_ = false;       // Coordinators know that the journal has no room.
  std::string own_trouble_;      // What an operator must see to on this machine.
  MonotonicTime looks_at_self_again_;
  // Last, so that their threads end before what they post about.
  std::map<std::string, Resource> resources_;
};

}  // namespace assent::agent
