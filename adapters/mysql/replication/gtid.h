// Compares GTIDs. A server assigns a GTID to each transaction in its binary log, including the XA
// PREPARE of a branch. Replicas preserve GTIDs, so a GTID shows whether a promoted replica has
// received that prepare.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "adapters/common/gtid_text.h"
#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

enum class Received {
  kUnknown,  // This server has no GTIDs of the originating server, or is that server.
  kYes,
  kNo,      // This server has other GTIDs of the originating server, but not this one.
  kUnsure,  // Another server assigned the GTID, and its sequence number is unknown.
};

// MySQL: `gtid` is "uuid:17" or "uuid:tag:17", and `executed` is a GTID set in the format of
// @@gtid_executed. Pure.
Received InExecuted(std::string_view gtid, std::string_view executed);
// MariaDB: `gtid` is "0-4-17" (domain, server id, sequence number), or "0-4-" if the sequence
// number is unknown. `states` lists a server's latest GTID for each domain and server id:
// "0-4-15,0-5-16". Pure.
Received InStates(std::string_view gtid, std::string_view states);

// The query for a server's executed GTIDs. It returns a single value, which is empty if the server
// assigns no GTIDs.
std::string ExecutedGtidsQuery(Flavour flavour);

// Whether a replica that has applied `applied` has all of `wanted`. On MariaDB both are positions,
// such as "0-4-15,1-5-16", and sequence numbers are compared per domain, as by MASTER_GTID_WAIT
// (https://mariadb.com/kb/en/master_gtid_wait/). On MySQL both are sets, compared as by GTID_SUBSET
// (https://dev.mysql.com/doc/en/gtid-functions.html). Pure.
bool HasAll(Flavour flavour, std::string_view applied, std::string_view wanted);
// Whether `applied` was replicated from the primary whose position is `position`. HasAll can't
// determine this, because unrelated MariaDB servers use the same sequence numbers. On MariaDB,
// `applied` must therefore be covered by `known`, the primary's states in the format of InStates.
// GTIDs of domains or uuids that the primary does not have are ignored. Pure.
bool IsReplicatedFrom(Flavour flavour, std::string_view applied, std::string_view position,
                      std::string_view known);

// The GTIDs that a server has written or received.
struct ServerLog {
  std::string self;   // The server_id (MariaDB) or server_uuid (MySQL) in its own GTIDs.
  std::string known;  // In the format of InStates (MariaDB) or InExecuted (MySQL).
};
std::variant<ServerLog, SqlError> ReadLog(Connection& connection);
Received HasReceived(Flavour flavour, const ServerLog& log, const std::string& gtid);

}  // namespace assent::adapters::mysql
