// Determines whether a prepared MariaDB branch is really detached from the session that prepared
// it.
//
// MariaDB 10.11 has a race window while it closes a session (seen in 1 of about 300 closes; in the
// source, trans_xa_detach precedes InnoDB's close_connection). In that window, XA COMMIT from
// another session returns OK and removes the branch from XA RECOVER, but InnoDB commits nothing:
// the row keeps its old value and its lock until the server restarts, and then the branch is listed
// as prepared again. XA ROLLBACK behaves alike. So neither is sent until kGrace after the session
// has left the process list. The adapter does not sleep: the caller receives kTransient and
// retries, so that the grace periods of many branches overlap.
//
// The session leaves the process list some microseconds before InnoDB releases it, hence the grace
// period. This is not a proof, but it is the only known indicator that is safe to read. SHOW ENGINE
// INNODB STATUS would be exact, but occasionally crashes the server while a session is closing
// (10.11.19, signal 11, 1 of about 3,000 tries); INNODB_TRX is cached.
#pragma once

#include <chrono>
#include <cstdint>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

inline constexpr std::chrono::milliseconds kGrace{100};
inline constexpr char kSettling[] =
    "not sent yet: the session that prepared the branch has just ended, and the server may still "
    "be closing it";

// The connection that prepared a branch. Connection ids restart with the server, so this includes
// the server's start time (ServerFacts::server_started).
struct Preparer {
  uint64_t connection_id = 0;
  int64_t server_started = 0;

  bool operator==(const Preparer&) const = default;
};

// True if the server has certainly started, or taken over, within the last `age`, so that older
// connection ids are meaningless.
bool StartedWithin(const ServerFacts& facts, std::chrono::milliseconds age);

// True if the server run to which `preparer` belonged has ended, and with it all its sessions.
bool IsOfEarlierStart(const ServerFacts& facts, const Preparer& preparer);

}  // namespace assent::adapters::mysql
