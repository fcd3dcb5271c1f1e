#include "coordinator/server/joins/outcome_waits.h"

#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {

void OutcomeWaits::Await(AwaitJoinCall& call) {
  Release(call.released);
  if (!live_.contains(call.gtrid)) return Answer(call.gtrid, call.reply);
  if (MutantOn(Mutant::kHeldToldEarly)) return call.reply(AwaitJoinAnswer{Outcome::kCommitted});
  const auto waiting = all_.find(call.gtrid);
  if (call.timeout == Duration::zero() ||
      (waiting != all_.end() && waiting->second.size() >= node_.limits().waiters_max)) {
    return call.reply(AwaitJoinAnswer{});
  }
  const uint64_t number = next_number_++;
  const auto expired = [this, gtrid = call.gtrid, number] { Expired(gtrid, number); };
  all_[call.gtrid].emplace(number, Waiter{std::move(call.reply),
                                          node_.timers().Add(node_.now() + call.timeout, expired)});
}

void OutcomeWaits::Release(const std::vector<Gid>& gids) {
  for (const Gid& gid : gids) {
    live_.Deliver(gid.gtrid, BranchReleased{gid});
    finishing_.Deliver(gid.gtrid, ApplicationMissed{gid});
  }
}

void OutcomeWaits::TransactionDecided(const Gtrid& gtrid) {
  if (all_.contains(gtrid)) decided_.push_back(gtrid);
}

void OutcomeWaits::GoOn() {
  if (!all_.empty() && !node_.Ready()) RefuseAll(node_.NotLeading());
  for (const Gtrid& gtrid : std::exchange(decided_, {})) {
    const auto waiting = all_.extract(gtrid);
    if (waiting.empty()) continue;
    for (const auto& [number, waiter] : waiting.mapped()) {
      node_.timers().Cancel(waiter.timer);
      Answer(gtrid, waiter.reply);
    }
  }
}

void OutcomeWaits::RefuseAll(const Refusal& why) {
  for (const auto& [gtrid, waiters] : std::exchange(all_, {})) {
    for (const auto& [number, waiter] : waiters) {
      node_.timers().Cancel(waiter.timer);
      waiter.reply(why);
    }
  }
}

// The service learns what a repeated Commit would.
void OutcomeWaits::Answer(const Gtrid& gtrid, const Reply<AwaitJoinAnswer>& reply) {
  CommitCall commit{.gtrid = gtrid, .wait_for_applied = false};
  commit.reply = [&reply](coordinator::Answer<CommitAnswer> answer) {
    if (const auto* refusal = std::get_if<Refusal>(&answer)) return reply(*refusal);
    auto& known = std::get<CommitAnswer>(answer);
    std::erase_if(known.pending, [](const PendingBranch& branch) { return !branch.held; });
    reply(AwaitJoinAnswer{known.outcome, known.abort, known.heuristic, std::move(known.pending)});
  };
  recorded_.Commit(commit);
}

void OutcomeWaits::Expired(const Gtrid& gtrid, uint64_t number) {
  Waiters& waiters = all_.at(gtrid);
  const auto waiter = waiters.extract(number);
  if (waiters.empty()) all_.erase(gtrid);
  waiter.mapped().reply(AwaitJoinAnswer{});
}

}  // namespace assent::coordinator
