// StartJoin, FinishJoin and AwaitJoin as plain values for the driver (transaction_service.proto).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordinator/core/transactions/join_table.h"
#include "coordinator/server/state/replies.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

struct StartJoinAnswer {
  bool already_finished = false;
  std::optional<std::string> result{};
  Duration remaining{};
};
struct StartJoinCall {
  Gtrid gtrid;
  Join join;
  Reply<StartJoinAnswer> reply{};
  std::string token{};
  access::Permit permit{};
};

struct FinishJoinAnswer {
  Outcome outcome = Outcome::kUnknown;
  std::optional<AbortReason> abort{};
};
struct FinishJoinCall {
  Gtrid gtrid;
  std::string join_id;
  std::optional<std::string> result{};
  std::optional<BranchFailure> failure{};
  std::string resource{};  // Where it failed, if known.
  Reply<FinishJoinAnswer> reply{};
  std::string token{};
  access::Permit permit{};
  std::vector<Ticket> tickets{};
  std::vector<Gid> released{};
};

struct AwaitJoinAnswer {
  Outcome outcome = Outcome::kUnknown;
  std::optional<AbortReason> abort{};
  bool heuristic = false;
  std::vector<PendingBranch> held{};
};
struct AwaitJoinCall {
  Gtrid gtrid;
  Duration timeout{};
  std::vector<Gid> released{};
  Reply<AwaitJoinAnswer> reply{};
  std::string token{};
  access::Permit permit{};
};

}  // namespace assent::coordinator
