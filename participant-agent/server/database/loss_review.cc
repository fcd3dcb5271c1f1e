#include "participant-agent/server/database/loss_review.h"

#include <unordered_set>
#include <utility>

#include "adapters/common/witness.h"
#include "participant-agent/core/retry_pause.h"

namespace assent::agent {

LossReview::LossReview(std::string resource, adapters::ResourceManager& manager, EventInbox& driver)
    : resource_(std::move(resource)),
      manager_(manager),
      driver_(driver),
      thread_([this] { Run(); }) {}

LossReview::~LossReview() {
  Stop();
  thread_.join();
}

void LossReview::Stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  changed_.NotifyAll();
}

void LossReview::LookSoon() {
  MutexLock lock(mutex_);
  due_ = true;
  changed_.NotifyAll();
}

void LossReview::Run() {
  RetryPause pause;
  while (true) {
    {
      MutexLock lock(mutex_);
      while (!due_ && !stopping_) changed_.Wait(mutex_);
      if (stopping_) return;
      due_ = false;
    }
    if (Look()) {
      pause.Reset();
      continue;
    }
    // The database has just recovered and may be busy.
    const MonotonicTime until = std::chrono::steady_clock::now() + pause.After(Trouble::kRefused);
    MutexLock lock(mutex_);
    while (!stopping_ && changed_.WaitUntil(mutex_, until)) {
    }
    due_ = true;
  }
}

void LossReview::Committed(const Gid& gid, const adapters::Evidence& evidence) {
  if (evidence.empty()) return;
  // The witness is deleted when the transaction has ended.
  adapters::InspectedBranch branch{gid, adapters::WithoutWitness(evidence),
                                   adapters::JournalState::kDone};
  MutexLock lock(mutex_);
  committed_.push_back(std::move(branch));
  if (committed_.size() > kCountMax) committed_.pop_front();
}

bool LossReview::Look() {
  adapters::InspectRequest request{.endings_only = true};
  {
    MutexLock lock(mutex_);
    request.branches.assign(committed_.begin(), committed_.end());
  }
  if (request.branches.empty()) return true;
  auto answer = manager_.Inspect(request);
  if (!answer.ok()) return answer.status().code() == Code::kUnimplemented;
  BranchesMissing missing{.resource = resource_};
  const Gid oldest = request.branches.front().gid;
  std::unordered_set<Gid> over;
  for (branch::Inspection& one : *answer) {
    // A branch that is listed as prepared again is recommitted by normal recovery.
    if (one.found == branch::Found::kRolledBack || IsPrepared(one.found)) over.insert(one.gid);
    if (one.found == branch::Found::kRolledBack) {
      missing.earlier = missing.earlier || one.gid == oldest;
      missing.lost.push_back(std::move(one));
    } else if (one.found == branch::Found::kUnknown) {
      missing.unproven.push_back(std::move(one));
    }
  }
  {
    MutexLock lock(mutex_);
    std::erase_if(committed_, [&](const auto& branch) { return over.contains(branch.gid); });
  }
  if (!missing.lost.empty() || !missing.unproven.empty()) driver_.Post(std::move(missing));
  return true;
}

}  // namespace assent::agent
