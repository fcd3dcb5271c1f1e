// Identifies the data set that a connection reaches. The evidence of a vote includes this identity,
// so that a branch's absence on another server is not mistaken for an outcome.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/common/app_held.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/detached.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// On MySQL the identity is server_uuid. MariaDB 10.11 has no equivalent, and the host name, port
// and data directory stay the same when the data is lost. Its identity is therefore the configured
// one or, by default, a random UUID in this table of the resource's database, created on first use.
// An emptied or restored database has another UUID, or the same UUID with older data. A replica has
// a copy of the table, so replicas are detected separately (primary.h).
inline constexpr char kIdentityTable[] = "assent_identity";

// The parsed evidence of a vote:
//
// "id=<identity> witness=row gtid=0-4-17 conn=<connection id>@<server start time> app=finishes"
//
// - witness: the branch has written its witness row (witness.h).
// - gtid: the GTID of the prepare (gtid.h) or, for an app-held branch, the server's latest GTID
//   when the branch was looked up. The uuid is omitted if it is the server's own.
// - conn: the preparing connection, if the branch stays attached to it, so that a finisher can
//   detect when that session has ended (detached.h).
// - app: the application holds the branch.
//
// Agents that predate witnesses or GTIDs parse those fields as part of the identity. They still
// finish listed branches, but wait instead of determining the outcome of an unlisted branch.
struct VoteEvidence {
  Evidence server;   // Empty without a vote (FinishSession::SessionEvidence, or no evidence).
  std::string uuid;  // The server_uuid in `server`; empty on MariaDB.
  bool witness = false;
  std::string gtid;  // Unabbreviated. Empty if the branch has no GTID, or it is unknown.
  std::optional<Preparer> preparer;
  Holder holder = Holder::kAgent;
};
Evidence WithWitness(const Evidence& server);
// Apply after WithWitness, if that is used. An empty `gtid` adds nothing.
Evidence WithGtid(const Evidence& server, std::string_view gtid);
// Apply after WithWitness and WithGtid.
Evidence WithPreparer(const Evidence& server, const Preparer& preparer);
// Empty evidence and evidence from a recovery scan have no preparer.
VoteEvidence ParseEvidence(const Evidence& evidence);

// One for each connection. Caches the identity. `options` must outlive it. Not thread-safe.
class IdentityReader {
 public:
  explicit IdentityReader(const ConnectOptions& options) : options_(options) {}

  // Returns FAILED_PRECONDITION or PERMISSION_DENIED, with the remedy, if the identity can't be
  // read or created; UNAVAILABLE if the connection is lost.
  Result<std::string> Read(Connection& connection);

  // The server field of evidence: "uuid=<server_uuid>" or "id=<identity>". Fails like Read.
  Result<Evidence> ReadEvidence(Connection& connection);

 private:
  Result<std::string> FromTable(Connection& connection);

  const ConnectOptions& options_;
  std::optional<std::string> identity_;
};

}  // namespace assent::adapters::mysql
