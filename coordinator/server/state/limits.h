// The driver's limits and timeouts (docs/internals/protocols.md section 4.4).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/access/guard.h"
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
  // Client calls queued for the driver; beyond it RESOURCE_EXHAUSTED.
  size_t queue_max = 20'000;
  // Calls of Commit that wait for one transaction.
  size_t waiters_max = 64;
  size_t agents_max = 1'000;
  size_t resources_per_agent_max = 64;
  // Causes of aborts that are kept for a repeated Commit or Get, in memory only.
  size_t remembered_aborts_max = 10'000;
  // Gtrids in one END record.
  size_t end_batch_max = 256;
  // The results of one Batch call. They must fit into a message from an agent.
  size_t batch_result_bytes_max = 1 << 20;

  std::chrono::milliseconds transaction_timeout{60'000};
  std::chrono::milliseconds transaction_timeout_max{3'600'000};
  // A tracked client that is disconnected for this long counts as dead. Zero disables this.
  std::chrono::milliseconds client_grace{5'000};
  // How long Commit waits for unfinished joins.
  std::chrono::milliseconds join_wait{2'000};
  // Open-ended joins have to finish like all others.
  bool strict_joins = false;
  std::chrono::milliseconds prepare_timeout{10'000};
  std::chrono::milliseconds apply_wait{5'000};
  // Phase two: how long the application has to finish its own branches.
  std::chrono::milliseconds finish_grace{2'000};
  // Phase two: the initial delay before an unanswered COMMIT is resent. Doubles up to the maximum.
  std::chrono::milliseconds resend{2'000};
  std::chrono::milliseconds resend_max{30'000};
  // How long other agents may take to claim an absent branch of a commit before it is a hazard.
  std::chrono::milliseconds absence_wait{10'000};
  std::chrono::milliseconds tick{60'000};
  // ENDs are logged with the first decision after half this delay, or alone after all of it.
  std::chrono::milliseconds end_delay{100};
  // A new link replaces one with the same agent id that has been silent for this long.
  std::chrono::milliseconds link_takeover{1'000};
  // How long an operator's call waits for agents to inspect prepared branches.
  std::chrono::milliseconds inspection_timeout{2'000};

  // Whether every coordinator of the group can read the records of three-phase commits.
  bool three_phase = false;
  bool one_phase = true;
  // The same for audit entries.
  bool audit = false;
  // The same for named locks.
  bool locks = false;
  // A client that is silent for this long loses its locks.
  std::chrono::milliseconds lock_lease{10'000};
  // Refuses actions by anonymous operators.
  bool named_operators = false;
  // Manual resolution requires approval by a second operator.
  bool two_person = false;

  // The desired number of coordinator groups. Only group 0 uses it.
  uint32_t groups = 1;

  TableLimits table;

  // The access policy of this process. Null: there is no access control.
  access::Guard* guard = nullptr;
  // With `guard`: the identity that a member last presented. Null if it has presented none; nothing
  // if it needs none.
  std::function<std::optional<access::IdentityPtr>(uint64_t member)> member_identity{};
};

}  // namespace assent::coordinator
