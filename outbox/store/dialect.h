// The SQL of the store that differs between databases. Like the shared SQL, it is written with $1
// for parameters, # for the prefix of the tables, and {name} for the fragments of a dialect.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "outbox/core/message.h"

namespace assent::outbox {

// The most rows that a statement prunes, cancels or inserts. Available as {batch}.
inline constexpr int kBatchRows = 500;

// The position of `kind` in the table of destinations, which lacks it until it is upgraded.
inline constexpr size_t kKindColumn = 3;

struct Dialect {
  std::string_view table_prefix;
  bool numbers_parameters = false;  // Otherwise each is a question mark.
  // {now}: the database's clock. {by_destination}: an index hint for the outbox. {lane} and
  // {payload}: those of the outbox row `o`. {reason_line}: the reason of the block `b`, without
  // its response. SqlRunner adds {head_id}, a column of the blocks.
  std::vector<std::pair<std::string_view, std::string_view>> fragments;
  // The clause that makes an INSERT overwrite `columns` in the row that has the same `key`.
  std::string (*on_conflict)(std::string_view key, const std::vector<std::string_view>& columns);

  std::string_view set_up;         // Runs first in a session. May be empty.
  std::string_view claim;          // $1: the name. Returns whether the lock was taken.
  std::string_view limit_claim;    // Makes the server end the session of a frozen agent.
  std::string_view returning_seq;  // Ends an INSERT. If it is empty, select_seq follows.
  std::string_view select_seq;

  // Returns whether readers can see a commit that a crash would remove. Empty: they never can.
  std::string_view shows_early{};
  std::string_view flush_log{};  // $1: destination. Makes every visible commit durable.

  // The name under which the rows of a lane are parked (queues.h), from two expressions.
  std::string (*parked_queue)(std::string_view destination, std::string_view lane);

  // Returns a cheaper form of delete_rows, which waits if one of the rows is locked. May be null.
  std::string (*delete_directly)(std::string_view destination, const std::vector<LaneRow>& rows);

  // None of these reads or waits for a row that it does not change. The first four also find
  // parked rows, and take $1: destination, and $2: RowList.
  std::string (*update_rows)(std::string_view assignments);  // Skips no locked row.
  std::string_view select_payloads;                          // Returns seq and payload.
  std::string_view delete_rows;
  std::string_view cancel_rows;
  std::string_view delete_seals;  // $1: a JSON array of tokens.
  std::string_view prune_keys;    // $1: age.
  std::string_view prune_inbox;   // $1: age.
  std::string_view cancel_tries;  // $1: service. $2: age.
};

const Dialect& PostgresDialect();
const Dialect& MysqlDialect();  // Also for MariaDB.

}  // namespace assent::outbox
