// Phase two and recovery.
//
// "No such gid" (42704) is resolved as follows. The server must be a primary, and the one that the
// evidence names, if any; otherwise the caller retries on a new session, because the address may
// lead to another server after a failover. If the gid is listed, the branch is busy. Otherwise:
//
//   evidence               pg_xact_status   Commit                        Rollback
//   with this xid          committed        kDone                         kHeuristicCommit
//                          aborted, or      kHeuristicRollback            kDone
//                          in the future
//                          in progress      kTransient                    kTransient
//                          forgotten        journal WILL or DONE: kDone   kHazard
//                                           journal silent: kHazard
//   none                   -                as above                      kDone
//   not readable           -                as above                      kHazard
//
// "In the future" means that this server has not reached the xid, so it has no changes of that
// transaction: it was restored from a backup, or promoted without the end of the WAL. "Committed"
// on a timeline other than the vote's counts as forgotten, because the xid may have been lost and
// reassigned. The journal then counts only if the vote waited for a synchronous standby: both the
// branch and its commit may have been lost with the old server. Otherwise Commit is kHazard. These
// rules apply only if it is unknown whether the new primary has received the vote
// (vote_positions.h). If it has, it is queried like the old one; if it has not, the branch counts
// as aborted. (A server restored from a disk copy keeps its timeline, which can't be detected
// here.)
//
// Rollback of an absent gid without evidence is kDone, not a hazard. A caller that received a YES
// has its evidence, so there was no YES from this server: the branch was never prepared, or an
// earlier duplicate of the request rolled it back (protocols.md 4.2, GONE). A caller that has
// evidence must pass it, or a manual commit goes unnoticed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/common/trial.h"
#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/replication/history.h"
#include "adapters/postgres/replication/vote_positions.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

class PostgresFinishSession final : public FinishSession {
 public:
  PostgresFinishSession(const ConnectOptions& options, std::unique_ptr<Connection> connection,
                        std::shared_ptr<VotePositions> positions);

  FinishAnswer Commit(const Gid& gid, const Evidence& evidence, JournalState journal) override;
  FinishAnswer Rollback(const Gid& gid, const Evidence& evidence) override;
  size_t BatchSizeMax() const override { return 32; }
  std::vector<FinishAnswer> FinishAll(const std::vector<FinishOrder>& orders) override;
  Result<std::vector<PreparedBranch>> Recover() override;
  std::string SeenFindings() const override {
    return connection_->defaults_to_read_only() ? "read-only" : "";
  }
  // One round trip for any number of branches; two where commits wait for a synchronous standby.
  Result<std::vector<PrepareAnswer>> LookUp(const std::vector<AppHeldBranch>& branches) override;
  Evidence SessionEvidence(const AppHeldBranch& branch) override;
  Status CheckRole(const std::string& role) override;
  Result<std::vector<branch::LockWait>> LockWaits() override;
  Status EndWait(const branch::LockWait& wait) override;
  Result<std::vector<branch::OpenSession>> OpenSessions(
      const std::vector<AppHeldBranch>& suspects) override;
  Result<bool> EndSession(const branch::OpenSession& session) override;
  Result<history::Report> CheckHistory(const history::Query& query) override;

 private:
  // One operation on one gid, as passed to the functions below.
  struct Task {
    Decision decision;
    const Gid& gid;
    const Evidence& evidence;
    JournalState journal;
    std::string what;  // "COMMIT PREPARED of assent:... on orders_pg"
  };

  Task TaskOf(const FinishOrder& order) const;
  FinishAnswer Do(const Task& task);
  // Votes of applications and other agents, whose WAL positions this agent does not know. They
  // precede the end of the WAL at commit time. That position is queried together with the commits,
  // whose replies may be lost if the server fails.
  std::vector<XidEvidence> UnnotedVotes(const std::vector<FinishOrder>& orders) const;
  void NoteVotes(const std::vector<XidEvidence>& votes, const Outcome<PgResult>& log_end);
  // The result after the statement has succeeded.
  FinishAnswer DoneAnswer(const Task& task, bool unreplicated) const;
  // Determines why the gid is absent.
  FinishAnswer ExplainAbsence(const Task& task);
  // The vote's evidence after VotePositions::AsKnownTo. Call WhyNotPrimary() first.
  std::optional<XidEvidence> EvidenceOf(const Task& task) const;
  // True if, without the WAL functions, the server's history can't be compared with the vote's.
  bool HistoryUnknown(const XidEvidence& vote) const;
  FinishAnswer FromStatus(const Task& task, const XidEvidence& evidence, const std::string& status);
  FinishAnswer WithoutStatus(const Task& task, const std::string& why);
  FinishAnswer Answer(const Task& task, Finish finish, const std::string& detail,
                      const std::string& code = "") const;
  FinishAnswer AskAgain(const Task& task, const Failure& failure) const;

  // SET ROLE to the branch's owner, and back. The role stays set until another is needed, because
  // the branches of one application tend to be consecutive. BecomeOwner describes the missing
  // privilege; an empty result means success, or that the branch is no longer listed.
  Outcome<std::string> BecomeOwner(const std::string& literal);
  std::optional<Failure> BecomeSelf();

  // Rolls back the trials that an examination has abandoned.
  void EndTrials(const std::vector<std::string>& listed);

  // Why an absence on this server proves nothing; empty if the server is a primary.
  Outcome<std::string> WhyNotPrimary();
  std::string WhyStandby() const;
  // UNAVAILABLE unless the synchronous standby, if there is one, has all WAL written so far.
  Status ConfirmReplicated();

  const std::string cluster_;
  const std::string resource_;
  const std::shared_ptr<CurrentServer> current_server_;
  std::unique_ptr<Connection> connection_;
  const std::shared_ptr<VotePositions> positions_;
  bool look_up_prepared_ = false;
  std::string role_;  // The current role, quoted; empty for the user's own.
  AbandonedTrials abandoned_trials_;
  ServerFacts server_;  // Set by WhyNotPrimary().
};

}  // namespace assent::adapters::postgres
