// The evidence of a vote, which identifies the transaction and the database. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/common/app_held.h"

namespace assent::adapters::postgres {

// "sys=<system identifier> db=<oid>": stable for as long as the data is the same. A standby and a
// restored backup have the same identity, so it must be read together with pg_is_in_recovery().
struct ServerIdentity {
  std::string system;
  std::string database;

  bool operator==(const ServerIdentity&) const = default;
};
std::string ToString(const ServerIdentity& identity);

// "xid=<64-bit xid> sys=<system identifier> db=<oid> tli=<timeline>", plus the suffix of WithHolder
// for app-held branches.
//
// The timeline is included because a failover or restore that loses the end of the WAL reassigns
// the lost xids: the xid's status may then describe another transaction.
//
// The timeline of a vote that waited for a synchronous standby has a leading zero ("tli=07").
// Agents that don't know this convention read the same number.
struct XidEvidence {
  uint64_t xid = 0;
  ServerIdentity identity;
  uint32_t timeline = 0;
  bool replicated = false;
  Holder holder = Holder::kAgent;

  bool operator==(const XidEvidence&) const = default;
};
std::string ToString(const XidEvidence& evidence);
// Returns nullopt for any other text.
std::optional<XidEvidence> ParseEvidence(const std::string& text);

// Stands in for the timeline of a server that refuses the WAL functions. A primary keeps its
// history while it runs, so the number is a hash of its start time: every restart or failover
// counts as a new history, which may lack any vote. Substitutes are even, so none is the successor
// of another. Agents that don't know them compare them as timelines.
uint32_t SubstituteTimeline(std::string_view start_time);
bool IsSubstituteTimeline(uint32_t timeline);

// Whether a primary on `timeline` must have had the branch, so that its absence means that it has
// ended there. A failover to an asynchronous standby may have lost it. A synchronous standby has
// the vote, but that is not known of a standby that succeeds it in turn.
bool SurelyReached(const XidEvidence& evidence, uint32_t timeline);

// pg_prepared_xacts shows 32 bits of the xid. The full one is the one nearest to `next_xid` (64
// bits, read at about the same time): the server keeps all live xids within 2^31 of the next.
uint64_t WidenXid(uint32_t xid, uint64_t next_xid);

}  // namespace assent::adapters::postgres
