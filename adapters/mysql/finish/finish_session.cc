#include "adapters/mysql/finish/finish_session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/common/promotion.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/finish/finish.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/look_up.h"
#include "adapters/mysql/finish/names_cleanup.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/locks/lock_waits.h"
#include "adapters/mysql/locks/open_sessions.h"
#include "adapters/mysql/replication/gtid.h"

namespace assent::adapters::mysql {

MysqlFinishSession::MysqlFinishSession(const ConnectOptions& options,
                                       std::unique_ptr<Connection> connection,
                                       std::shared_ptr<FinishMemory> memory)
    : options_(options),
      connection_(std::move(connection)),
      identity_(options_),
      memory_(std::move(memory)) {}

FinishTools MysqlFinishSession::Tools() {
  return {.connection = *connection_,
          .identity = identity_,
          .memory = *memory_,
          .rights = rights_,
          .watch = watch_,
          .options = options_};
}

FinishAnswer MysqlFinishSession::End(const FinishRequest& request) {
  if (!IsOurs(request.gid, options_.cluster, options_.resource)) {
    return {.finish = Finish::kRefused,
            .detail = ToString(request.gid) + " is not a branch of cluster " + options_.cluster +
                      ", resource " + options_.resource + "; refusing to finish it",
            .no_effect = true};
  }
  return FinishBranch(Tools(), request);
}

FinishAnswer MysqlFinishSession::Commit(const Gid& gid, const Evidence& evidence,
                                        JournalState journal) {
  return End({.decision = Decision::kCommit, .gid = gid, .evidence = evidence, .journal = journal});
}

FinishAnswer MysqlFinishSession::Rollback(const Gid& gid, const Evidence& evidence) {
  return End({.decision = Decision::kAbort, .gid = gid, .evidence = evidence});
}

std::vector<FinishAnswer> MysqlFinishSession::FinishAll(const std::vector<FinishOrder>& orders) {
  std::vector<FinishRequest> requests;
  for (const FinishOrder& order : orders) {
    if (!IsOurs(order.gid, options_.cluster, options_.resource)) break;
    requests.push_back({.decision = order.decision,
                        .gid = order.gid,
                        .evidence = order.evidence,
                        .journal = order.journal});
  }
  if (requests.size() > 1 && requests.size() == orders.size()) {
    return FinishBranches(Tools(), std::move(requests));
  }
  std::vector<FinishAnswer> answers;
  for (const FinishOrder& order : orders) answers.push_back(FinishSession::End(order));
  return answers;
}

// XA RECOVER is server-wide: other programs, clusters and resources have branches here too.
void MysqlFinishSession::KeepOurs(std::vector<Gid>* gids) const {
  std::erase_if(
      *gids, [this](const Gid& gid) { return !IsOurs(gid, options_.cluster, options_.resource); });
}

void MysqlFinishSession::NoteListing(const std::vector<Gid>& prepared) const {
  if (const auto& moved_at = connection_->facts().took_over_at) {
    options_.current_server->NoteListing(*moved_at, prepared);
  }
}

// An application may have connected to the new primary before the agent noticed the switchover.
ServerFacts MysqlFinishSession::FactsFor(const Gid& gid) const {
  ServerFacts facts = connection_->facts();
  if (facts.took_over_at && !options_.current_server->MayBeInherited(gid))
    facts.took_over_at.reset();
  return facts;
}

void MysqlFinishSession::EndTrials(std::vector<std::string> listed) {
  std::erase_if(listed, [this](const std::string& trial) {
    return !IsTrialOf(trial, options_.cluster, options_.resource);
  });
  for (const std::string& trial : abandoned_trials_.Due(listed, std::chrono::steady_clock::now())) {
    (void)EndTrial(*connection_, trial);  // After a failure it stays listed, and is retried.
  }
}

Result<std::vector<PreparedBranch>> MysqlFinishSession::Recover() {
  auto answer = ListAndCheckPrimary(*connection_);
  if (auto* error = std::get_if<SqlError>(&answer)) return WhyNotListed(*error, options_.user);
  auto& listing = std::get<Listing>(answer);
  if (const auto* why = std::get_if<std::optional<std::string>>(&listing.why_not_primary);
      why != nullptr && why->has_value() && options_.current_server != nullptr) {
    options_.current_server->NoteDemotion();
  }
  // Checked after the listing: a primary may have become read-only at any time before it.
  if (Status primary = RequirePrimary(listing.why_not_primary); !primary.ok()) return primary;
  auto evidence = identity_.ReadEvidence(*connection_);
  if (!evidence.ok()) return evidence.status();
  EndTrials(std::move(listing.trials));
  memory_->local_recovery.Scan(*connection_, listing, memory_->logged_endings);
  memory_->names_watch.Read(DeleteCommittedNames(*connection_, listing.markers));
  KeepOurs(&listing.gids);
  NoteListing(listing.gids);
  // To finish a branch, MariaDB scans all transactions (trx_get_trx_by_xid in trx0trx.cc). That was
  // measured to be faster in the order in which they began than in the order of its listing.
  std::ranges::sort(listing.gids);
  std::vector<PreparedBranch> branches;
  for (Gid& gid : listing.gids) {
    const bool witnessed = gid.bqual.mode == Mode::kParallel;
    Evidence own =
        WithLocalName(listing.local_names[gid], witnessed ? WithWitness(*evidence) : *evidence);
    branches.push_back({.gid = std::move(gid), .evidence = std::move(own)});
  }
  return branches;
}

Result<std::vector<PrepareAnswer>> MysqlFinishSession::LookUp(
    const std::vector<AppHeldBranch>& branches) {
  const ServerFacts& facts = connection_->facts();
  LookupListing look{.cluster = options_.cluster, .resource = options_.resource};
  auto answer = ListAndCheckPrimary(*connection_);
  if (auto* error = std::get_if<SqlError>(&answer)) return WhyNotListed(*error, options_.user);
  auto& listing = std::get<Listing>(answer);
  if (Status primary = RequirePrimary(listing.why_not_primary); !primary.ok()) return primary;
  KeepOurs(&listing.gids);
  NoteListing(listing.gids);
  for (Gid& gid : listing.gids) look.listed[gid.gtrid].push_back(gid);
  auto server = identity_.ReadEvidence(*connection_);
  if (!server.ok()) return server.status();
  look.server = WithGtid(*server, LastOf(facts.server_uuid, listing.executed));
  if (!facts.detaches_on_prepare) {
    auto missing = rights_.Missing(*connection_);
    if (auto* error = std::get_if<SqlError>(&missing)) {
      return Unavailable("reading privileges: " + TextOf(*error));
    }
    if (const auto& text = std::get<std::string>(missing); !text.empty()) {
      look.rights_remedy = RightsRemedy(text, options_.user);
    }
  }
  std::vector<PrepareAnswer> votes;
  for (const AppHeldBranch& branch : branches) {
    votes.push_back(VoteOf(branch, look, FactsFor(branch.gid)));
    if (votes.back().error.cause == Cause::kNotPrepared && !listing.unidentified.empty()) {
      votes.back().error.detail += "; " + listing.unidentified.Text(options_.resource);
    }
    votes.back().stamp = StampAt(facts, options_, LastOf(facts.server_uuid, listing.executed));
  }
  if (std::any_of(votes.begin(), votes.end(),
                  [](const PrepareAnswer& vote) { return vote.error.session_lost; })) {
    connection_->MarkLost();
  }
  return votes;
}

Evidence MysqlFinishSession::SessionEvidence(const AppHeldBranch& branch) {
  return SessionPart(branch, FactsFor(branch.gid));
}

Status MysqlFinishSession::CheckRole(const std::string& role) {
  if (!role.empty() || connection_->facts().detaches_on_prepare) return Ok();
  const auto missing = rights_.Missing(*connection_);
  if (const auto* error = std::get_if<SqlError>(&missing)) {
    return Unavailable("reading privileges: " + TextOf(*error));
  }
  const auto& privileges = std::get<std::string>(missing);
  return privileges.empty() ? Ok() : PermissionDenied(RightsRemedy(privileges, options_.user));
}

std::string MysqlFinishSession::SeenFindings() const {
  std::string seen = memory_->names_watch.Seen();
  for (const Finding& finding : memory_->Findings()) {
    if (finding.urgent) seen += finding.name + finding.value;
  }
  return seen;
}

Status MysqlFinishSession::Forget(const std::vector<Gid>& gids) {
  if (!options_.witness || gids.empty()) return Ok();
  const auto error = DeleteWitnesses(*connection_, options_.database, gids);
  return error
             ? Unavailable("deleting rows of " + std::string(kWitnessTable) + ": " + TextOf(*error))
             : Ok();
}

Result<std::vector<Gid>> MysqlFinishSession::OldWitnesses() {
  if (!options_.witness) return std::vector<Gid>();
  std::vector<Gid> gids;
  if (std::exchange(owes_end_, false)) return gids;
  do {
    auto read = witnesses_.Next(*connection_, options_.database);
    if (const auto* error = std::get_if<SqlError>(&read)) {
      return Unavailable("reading " + std::string(kWitnessTable) + ": " + TextOf(*error));
    }
    gids = std::get<std::vector<Gid>>(std::move(read));
    KeepOurs(&gids);
  } while (gids.empty() && !witnesses_.AtEnd());
  owes_end_ = !gids.empty() && witnesses_.AtEnd();
  return gids;
}

Result<std::vector<branch::LockWait>> MysqlFinishSession::LockWaits() {
  return ReadLockWaits(*connection_, options_.user, &detached_holders_);
}

Result<history::Report> MysqlFinishSession::CheckHistory(const history::Query& query) {
  auto report = history_.Run(query);
  if (report.ok() && !query.run.empty() && options_.current_server != nullptr) {
    options_.current_server->set_accepted(
        report->now.run == query.run && report->identity == query.identity ? report->identity : "");
  }
  return report;
}

Result<std::vector<branch::OpenSession>> MysqlFinishSession::OpenSessions(
    const std::vector<AppHeldBranch>& suspects) {
  return SessionFinder(*connection_, options_).Read(suspects);
}

Result<bool> MysqlFinishSession::EndSession(const branch::OpenSession& session) {
  return SessionFinder(*connection_, options_).End(session);
}

Status MysqlFinishSession::EndWait(const branch::LockWait& wait) {
  return EndLockWait(*connection_, wait, options_.user);
}

}  // namespace assent::adapters::mysql
