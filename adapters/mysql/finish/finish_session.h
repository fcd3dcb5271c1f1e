#pragma once

#include <memory>
#include <vector>

#include "adapters/common/trial.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/finish.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/locks/detached_holders.h"
#include "adapters/mysql/replication/history.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// See adapters/resource_manager.h.
class MysqlFinishSession final : public FinishSession {
 public:
  MysqlFinishSession(const ConnectOptions& options, std::unique_ptr<Connection> connection,
                     std::shared_ptr<FinishMemory> memory);

  FinishAnswer Commit(const Gid& gid, const Evidence& evidence, JournalState journal) override;
  FinishAnswer Rollback(const Gid& gid, const Evidence& evidence) override;
  // On MariaDB each statement checks read_only itself; on MySQL one check precedes the batch.
  size_t BatchSizeMax() const override {
    return connection_->facts().flavour == Flavour::kMariadb ? 64 : 16;
  }
  std::vector<FinishAnswer> FinishAll(const std::vector<FinishOrder>& orders) override;
  Result<std::vector<PreparedBranch>> Recover() override;
  // One round trip for any number of branches, plus a few in a connection's first call.
  Result<std::vector<PrepareAnswer>> LookUp(const std::vector<AppHeldBranch>& branches) override;
  Evidence SessionEvidence(const AppHeldBranch& branch) override;
  // On these servers, branches are not owned by roles. For the empty role, meaning the agent's
  // user, returns PERMISSION_DENIED if that user could not kill the session to which a branch is
  // attached. Only a new session sees a GRANT.
  Status CheckRole(const std::string& role) override;
  std::string SeenFindings() const override;
  Status Forget(const std::vector<Gid>& gids) override;
  Result<std::vector<Gid>> OldWitnesses() override;
  Result<std::vector<branch::LockWait>> LockWaits() override;
  Status EndWait(const branch::LockWait& wait) override;
  Result<std::vector<branch::OpenSession>> OpenSessions(
      const std::vector<AppHeldBranch>& suspects) override;
  Result<bool> EndSession(const branch::OpenSession& session) override;
  Result<history::Report> CheckHistory(const history::Query& query) override;

 private:
  FinishTools Tools();
  FinishAnswer End(const FinishRequest& request);
  void KeepOurs(std::vector<Gid>* gids) const;
  void NoteListing(const std::vector<Gid>& prepared) const;
  ServerFacts FactsFor(const Gid& gid) const;
  // Rolls back the trials that an examination has abandoned.
  void EndTrials(std::vector<std::string> listed);

  const ConnectOptions options_;  // Before identity_, which refers to it.
  std::unique_ptr<Connection> connection_;
  IdentityReader identity_;
  RightsReader rights_;
  ServerWatch watch_;
  DetachedHolders detached_holders_;
  AbandonedTrials abandoned_trials_;
  WitnessReader witnesses_;
  bool owes_end_ = false;  // Unforgotten has read all rows, but not yet reported the end.
  // Shared with the resource; either may outlive the other.
  const std::shared_ptr<FinishMemory> memory_;
  HistoryCheck history_{*connection_, identity_, options_};
};

}  // namespace assent::adapters::mysql
