// The evidence of sessions that vote for themselves (docs/internals/protocols.md 5.1). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace assent::adapters {

// Expressions for the GTIDs that a server has executed. MySQL may keep those of an earlier mode.
inline constexpr std::string_view kMariadbExecutedSql = "@@global.gtid_binlog_pos";
inline constexpr std::string_view kMysqlExecutedSql =
    "IF(@@global.gtid_mode = 'ON', @@global.gtid_executed, '')";
// Precedes their value in Ticket.position, which must not be empty on a server without GTIDs.
inline constexpr std::string_view kGtidTokenPrefix = "gtid=";

// The values of Kind::later_evidence.
std::string LaterPostgresEvidence(const std::string& evidence);
std::string LaterMariadbEvidence(const std::string& evidence);
std::string LaterMysqlEvidence(const std::string& evidence);

// Replaces the colon in a position that precedes PREPARE. Older agents ignore such a position.
inline constexpr char kBeforePrepare = '<';
// Removes the position that AddProofOnPostgres has added to the xid, and returns it as
// history::Stamp::position.
std::optional<std::string> TakePositionBeforePrepare(std::string* evidence);

// The values of Kind::read_position.
std::optional<std::string> ReadPostgresPosition(std::string_view token, std::string* evidence);
std::optional<std::string> ReadMariadbPosition(std::string_view token, std::string* evidence);
std::optional<std::string> ReadMysqlPosition(std::string_view token, std::string* evidence);

}  // namespace assent::adapters
