// Named maxima and waiting times of the driver (docs/internals/protocols.md section 4.4).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "base/random.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

inline constexpr uint32_t kGroupsMax = 64;

struct Limits {
  // Random bits, for the incarnation of a new group.
  std::function<uint64_t()> draw = SystemRandom64;
  // Milliseconds since 1970, for log_time.h. Null: records carry no time.
  std::function<uint64_t()> wall_ms{};
  // ACTIVE, PREPARING and PROPOSED ones; beyond it Begin answers RESOURCE_EXHAUSTED.
  size_t live_transactions_max = 10'000;
  // Calls of clients that wait for the driver thread; beyond it RESOURCE_EXHAUSTED.
  size_t queue_max = 20'000;
  // Calls of Commit that wait for one transaction.
  size_t waiters_max = 64;
  size_t agents_max = 1'000;
  size_t resources_per_agent_max = 64;
  // Causes of aborts that are kept for a repeated Commit or Get, in memory only.
  size_t remembered_aborts_max = 10'000;
  // Gtrids in one END record.
  size_t end_batch_max = 256;

  std::chrono::milliseconds transaction_timeout{60'000};
  std::chrono::milliseconds transaction_timeout_max{3'600'000};
  // A client that attended and is missing for so long has vanished. Zero: none ever has.
  std::chrono::milliseconds client_grace{5'000};
  // How long Commit waits for unfinished joins.
  std::chrono::milliseconds join_wait{2'000};
  // Open-ended joins have to finish like all others.
  bool strict_joins = false;
  std::chrono::milliseconds prepare_timeout{10'000};
  std::chrono::milliseconds apply_wait{5'000};
  // Phase two: a branch that the application ends by itself is left to it for so long.
  std::chrono::milliseconds finish_grace{2'000};
  // Phase two: an unanswered COMMIT is sent again after this; each time twice as late, up to the
  // maximum.
  std::chrono::milliseconds resend{2'000};
  std::chrono::milliseconds resend_max{30'000};
  // How long other agents may take to claim an absent branch of a commit before it is a hazard.
  std::chrono::milliseconds absence_wait{10'000};
  std::chrono::milliseconds tick{60'000};
  // ENDs go to the log with the first decision after half of it, or alone after all of it.
  std::chrono::milliseconds end_delay{100};
  // A second link of an agent id takes over from one that has been silent for so long.
  std::chrono::milliseconds link_takeover{1'000};

  // Whether every coordinator of the group can read the records of three-phase commits.
  bool three_phase = false;
  // The same for the acts of operators.
  bool audit = false;
  // The same for named locks.
  bool locks = false;
  // A client that is silent for so long loses its locks.
  std::chrono::milliseconds lock_lease{10'000};
  // Nothing is done for an operator without a name.
  bool named_operators = false;
  // A second operator has to agree to what ends branches by hand.
  bool two_person = false;

  // Groups of coordinators that the cluster shall have; only that of group 0 counts.
  uint32_t groups = 1;

  TableLimits table;
};

}  // namespace assent::coordinator
