// Whether a prepared branch of MariaDB has really left the session that prepared it.
//
// MariaDB 10.11 has a gap between closing a session and being rid of it (met in 1 of some 300
// closes; in the source, trans_xa_detach comes first and InnoDB's close_connection later). In the
// gap XA COMMIT from another session answers OK and removes the branch from XA RECOVER, but InnoDB
// commits nothing: the row keeps its old value and its lock until the server restarts, and then the
// branch is listed as prepared again. XA ROLLBACK does likewise. So nothing is sent before the
// session has left the process list, and kGrace after that. Nobody waits for it here: the caller
// hears kTransient and asks again, so that the time of many branches passes at once.
//
// The process list lets go some microseconds before InnoDB does, hence the grace: no proof, but
// the only known witness that does no harm. SHOW ENGINE INNODB STATUS would tell exactly, and
// crashes the server now and then when a session is just closing (10.11.19, signal 11, 1 of some
// 3,000 tries); INNODB_TRX is cached.
#pragma once

#include <chrono>
#include <cstdint>

#include "adapters/mysql/connection.h"

namespace assent::adapters::mysql {

inline constexpr std::chrono::milliseconds kGrace{100};
inline constexpr char kSettling[] =
    "not sent yet: the session that prepared the branch has just ended, and the server may still "
    "be closing it";

// The connection that prepared a branch. Connection ids begin anew with the server, hence its start
// (ServerFacts::server_started).
struct Preparer {
  uint64_t connection_id = 0;
  int64_t server_started = 0;

  bool operator==(const Preparer&) const = default;
};

// True if the server has surely started, or has taken over, since `age` ago, so that no connection
// id from before then means anything any more.
bool StartedWithin(const ServerFacts& facts, std::chrono::milliseconds age);

// True if the server that `preparer` was a session of has ended since; none of its sessions lives.
bool IsOfEarlierStart(const ServerFacts& facts, const Preparer& preparer);

}  // namespace assent::adapters::mysql
