// The number (GTID) that a server gives to what it writes into its binary log, here to the prepare
// of a branch. Replicas keep it, so it tells whether a server that took over has received that.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "adapters/common/gtid_text.h"
#include "adapters/mysql/connection.h"

namespace assent::adapters::mysql {

enum class Received {
  kUnknown,  // This server knows nothing of the one that gave the number, or is that one.
  kYes,
  kNo,      // It has older ones of it.
  kUnsure,  // Another server gave the number, of which only that is known.
};

// MySQL: `gtid` is "uuid:17" or "uuid:tag:17", and `executed` a set as @@gtid_executed has it.
// Pure.
Received InExecuted(std::string_view gtid, std::string_view executed);
// MariaDB: `gtid` is "0-4-17" (domain, server, number), or "0-4-" where that is all that is known;
// `states` has the last that a server
// knows of each domain and server: "0-4-15,0-5-16". Pure.
Received InStates(std::string_view gtid, std::string_view states);

// Asks a server for what it has executed; one row, one column. Empty: it gives out no GTIDs.
std::string ExecutedQuestion(Flavour flavour);

// Whether a replica that has applied `applied` has all of `wanted`. Of MariaDB both are positions,
// "0-4-15,1-5-16", and numbers are compared in each domain, as MASTER_GTID_WAIT does it
// (https://mariadb.com/kb/en/master_gtid_wait/). Of MySQL both are sets, compared as by GTID_SUBSET
// (https://dev.mysql.com/doc/en/gtid-functions.html). Pure.
bool HasAll(Flavour flavour, std::string_view applied, std::string_view wanted);
// Whether `applied` came from a primary that stands at `position`. HasAll can't tell, since
// MariaDB's numbers are the same everywhere: there it must be among `known`, the primary's states
// as InStates takes them. What a replica has from other sources beside it does not matter. Pure.
bool StemsFrom(Flavour flavour, std::string_view applied, std::string_view position,
               std::string_view known);

// What a server has written and received.
struct ServerLog {
  std::string self;   // How its own GTIDs name it.
  std::string known;  // As InExecuted or InStates takes it.
};
std::variant<ServerLog, SqlError> ReadLog(Connection& connection);
Received HasReceived(Flavour flavour, const ServerLog& log, const std::string& gtid);

}  // namespace assent::adapters::mysql
