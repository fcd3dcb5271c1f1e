#include "outbox/relay/leaders.h"

#include <chrono>

namespace assent::outbox {
namespace {

auto AnswerDeadline() { return std::chrono::steady_clock::now() + std::chrono::seconds(1); }

}  // namespace

std::map<Gtrid, link::SealState> Leaders::StatesOf(const std::set<Gtrid>& gtrids) {
  if (gtrids.empty()) return {};
  {
    MutexLock lock(mutex_);
    awaited_ = gtrids;
  }
  send_({gtrids.begin(), gtrids.end()});
  const auto deadline = AnswerDeadline();
  MutexLock lock(mutex_);
  while (!stopped_ && !awaited_.empty() && changed_.WaitUntil(mutex_, deadline)) {
  }
  awaited_.clear();
  return std::exchange(states_, {});
}

std::string Leaders::WhyUnready() {
  {
    MutexLock lock(mutex_);
    unready_.clear();
  }
  send_({});
  const auto deadline = AnswerDeadline();
  MutexLock lock(mutex_);
  while (!stopped_ && unready_.size() < groups_ && changed_.WaitUntil(mutex_, deadline)) {
  }
  for (const auto& [group, why] : unready_) {
    if (!why.empty()) return why;
  }
  return unready_.size() < groups_ ? "a leader does not answer, or is too old for an outbox" : "";
}

void Leaders::Take(const link::SealAnswer& answer, uint32_t group, uint32_t groups) {
  MutexLock lock(mutex_);
  groups_ = groups;
  if (answer.unready) unready_[group] = *answer.unready;
  for (const link::SealedTransaction& one : answer.transactions) {
    if (awaited_.erase(one.gtrid) > 0) states_[one.gtrid] = one.state;
  }
  changed_.NotifyAll();
}

void Leaders::Stop() {
  MutexLock lock(mutex_);
  stopped_ = true;
  changed_.NotifyAll();
}

}  // namespace assent::outbox
