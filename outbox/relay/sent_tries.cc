#include "outbox/relay/sent_tries.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace assent::outbox {
namespace {

// The relay cancels any further ones by their age.
constexpr size_t kAbortedTriesMax = 500;

}  // namespace

void SentTries::Sending(const Gtrid& gtrid, const RowId& row) {
  MutexLock lock(mutex_);
  open_[gtrid].push_back({row});
}

void SentTries::Refused(const Gtrid& gtrid, const RowId& row) {
  MutexLock lock(mutex_);
  const auto tries = open_.find(gtrid);
  if (tries != open_.end() && tries->second.back().row == row) tries->second.back().refused = true;
}

void SentTries::AwaitCancels() {
  const MonotonicTime began = std::chrono::steady_clock::now();
  MutexLock lock(mutex_);
  while (true) {
    Expire(std::chrono::steady_clock::now());
    const auto awaited = std::ranges::find(aborted_, false, &Try::refused);
    if (awaited == aborted_.end() || awaited->aborted_at > began) return;
    cancelled_.WaitUntil(mutex_, awaited->aborted_at + kCancelTimeMax);
  }
}

void SentTries::Aborting(const Gtrid& gtrid) {
  MutexLock lock(mutex_);
  const auto tries = open_.extract(gtrid);
  if (!tries) return;
  const MonotonicTime now = std::chrono::steady_clock::now();
  Expire(now);
  for (Try& one : tries.mapped()) {
    one.aborted_at = now;
    if (aborted_.size() < kAbortedTriesMax) aborted_.push_back(std::move(one));
  }
  for (const auto& [owner, wake] : watchers_) wake();
}

void SentTries::Ended(const Gtrid& gtrid) {
  MutexLock lock(mutex_);
  open_.erase(gtrid);
}

void SentTries::Watch(const void* owner, std::function<void()> wake) {
  MutexLock lock(mutex_);
  watchers_.erase(owner);
  if (wake) watchers_[owner] = std::move(wake);
}

std::vector<RowId> SentTries::Aborted() {
  MutexLock lock(mutex_);
  Expire(std::chrono::steady_clock::now());
  std::vector<RowId> rows;
  rows.reserve(aborted_.size());
  for (const Try& one : aborted_) rows.push_back(one.row);
  return rows;
}

void SentTries::Keep(const std::vector<RowId>& asked, const std::vector<RowId>& pending) {
  MutexLock lock(mutex_);
  std::erase_if(aborted_, [&](const Try& one) {
    return std::ranges::count(asked, one.row) > 0 && std::ranges::count(pending, one.row) == 0;
  });
  cancelled_.NotifyAll();
}

void SentTries::Expire(MonotonicTime now) {
  std::erase_if(aborted_, [&](const Try& one) { return now - one.aborted_at >= kCancelTimeMax; });
}

}  // namespace assent::outbox
