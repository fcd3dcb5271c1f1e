// A call of Commit that waits for its answer.
#pragma once

#include <utility>

#include "base/failpoint.h"

#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

struct CommitWaiter {
  bool for_applied = true;  // Otherwise the decision is enough.
  Reply<CommitAnswer> reply;

  void Say(CommitAnswer answer) const {
    ASSENT_FAILPOINT("coord.reply.before");
    reply(std::move(answer));
    ASSENT_FAILPOINT("coord.reply.after");
  }
};

}  // namespace assent::coordinator
