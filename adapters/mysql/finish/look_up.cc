#include "adapters/mysql/finish/look_up.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include "adapters/common/app_held.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/finish/detached.h"
#include "adapters/mysql/replication/identity.h"

namespace assent::adapters::mysql {
namespace {

std::optional<uint64_t> ParseConnectionId(const std::string& text) {
  uint64_t id = 0;
  auto parsed = std::from_chars(text.data(), text.data() + text.size(), id);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return id;
}

// Why the session that prepared the branch could not be closed before the branch is ended.
std::optional<PrepareAnswer> WhySessionUnknown(const AppHeldBranch& branch,
                                               const LookupListing& look,
                                               const ServerFacts& facts) {
  if (!ParseConnectionId(branch.connection_id)) {
    return VoteNo(Cause::kMisuse,
                  ToString(branch.gid) + ": connection_id is \"" + branch.connection_id +
                      "\"; this server ties a prepared branch to its session, so give "
                      "CONNECTION_ID() of the session that prepares, in decimal");
  }
  if (StartedWithin(facts, branch.age)) {
    // The branch may have outlived the session. But the application's driver may also have
    // reconnected silently and prepared on an unknown session; a commit from another session could
    // then return OK without effect. Voting no costs only a retry.
    return VoteNo(Cause::kConnectionLost,
                  ToString(branch.gid) + ": connection_id " + branch.connection_id +
                      " is older than the server's start or switchover, so the preparing session "
                      "is unknown; retry the transaction");
  }
  // An application that finishes its own branch may never need the agent for that. (If it does, the
  // result is kRefused with the same remedy.)
  if (!look.rights_remedy.empty() && !branch.finished_by_app) {
    PrepareAnswer no = VoteNo(Cause::kPermission,
                              ToString(branch.gid) + " could not be ended: " + look.rights_remedy);
    no.error.session_lost = true;  // Only a new session sees the GRANT.
    return no;
  }
  return std::nullopt;
}

}  // namespace

PrepareAnswer VoteOf(const AppHeldBranch& branch, const LookupListing& look,
                     const ServerFacts& facts) {
  if (!IsOurs(branch.gid, look.cluster, look.resource)) {
    return VoteNo(Cause::kMisuse, ToString(branch.gid) + " is not a branch of cluster " +
                                      look.cluster + ", resource " + look.resource);
  }
  auto of_transaction = look.listed.find(branch.gid.gtrid);
  std::vector<Gid> listed;
  if (of_transaction != look.listed.end()) listed = of_transaction->second;
  if (std::find(listed.begin(), listed.end(), branch.gid) == listed.end()) {
    return NotPrepared(branch.gid, listed);
  }
  if (!facts.detaches_on_prepare) {
    if (auto no = WhySessionUnknown(branch, look, facts)) return *std::move(no);
  }
  return {.vote = Vote::kYes, .evidence = look.server + SessionPart(branch, facts)};
}

Evidence SessionPart(const AppHeldBranch& branch, const ServerFacts& facts) {
  Evidence session;
  auto id = ParseConnectionId(branch.connection_id);
  if (id && !facts.detaches_on_prepare && !StartedWithin(facts, branch.age)) {
    session = WithPreparer("", {.connection_id = *id, .server_started = facts.server_started});
  }
  return WithHolder(std::move(session), HolderOf(branch));
}

}  // namespace assent::adapters::mysql
