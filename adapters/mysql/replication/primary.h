// Checks whether a server is the writable primary. Only there may a branch be finished, and only
// there is an absence evidence. Replicas also list prepared branches and execute XA COMMIT (MySQL
// even when it is read-only); their replication then stops with 1397 at the primary's own XA
// COMMIT.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

// Whether a server variable's value means off. In MariaDB 12, read_only has several other values
// (ON, NO_LOCK, NO_LOCK_NO_ADMIN).
bool IsOff(std::string_view value);

// Why a server is not the primary; nullopt if it appears to be. An error if it can't be queried.
using Why = std::variant<std::optional<std::string>, SqlError>;

// True if no check failed.
bool IsPrimary(const Why& why);

// The queries, to be sent in this order at the end of a Connection::QueryEach: the last one fails
// for users without the privilege to see replication.
std::vector<std::string> PrimaryQueries(const ServerFacts& facts);
// Interprets their results, which are fewer than the queries if one failed. Pure.
Why WhyNotPrimaryBy(const ServerFacts& facts,
                    const std::vector<std::variant<std::vector<Row>, SqlError>>& answers);

// Runs PrimaryQueries in one round trip and interprets the results. Requires Purpose::kFinish.
Why WhyNotPrimary(Connection& connection);

// The same on a connection of Purpose::kWork, in two round trips.
Why WhyNotPrimaryForWork(Connection& connection);

// Only the read_only check, on any connection.
Why WhyReadOnly(Connection& connection);

// A step of a compound statement of MariaDB: it fails with 1290 on a read-only server.
inline constexpr char kFailIfReadOnly[] =
    "IF CONCAT(@@global.read_only) NOT IN ('0', 'OFF') THEN SIGNAL SQLSTATE 'HY000' SET "
    "MYSQL_ERRNO = 1290, MESSAGE_TEXT = 'the server is read-only'; END IF";

// Runs statements that return no rows, up to the first error. Fails with 1290 if the server is
// read-only before them or after them, also for a user who may write there. One round trip on
// MariaDB.
std::optional<SqlError> RunWhileWritable(Connection& connection,
                                         const std::vector<std::string>& statements);

// Wraps `verb` so that the server executes it only while writable, and otherwise fails with 1290.
// Only MariaDB supports this in one statement; its own check applies only to ordinary users.
std::string OnlyWhereWritable(const ServerFacts& facts, const std::string& verb);

}  // namespace assent::adapters::mysql
