#include "coordinator/server/state/past_transactions.h"

#include <algorithm>
#include <utility>

namespace assent::coordinator {
namespace {

size_t BytesOf(const TransactionView& view) {
  size_t bytes = sizeof view + view.label.size() + view.client_key.size() + view.progress.size();
  if (view.abort) bytes += view.abort->failure.message.size();
  for (const BranchView& branch : view.branches) {
    bytes += sizeof branch + branch.agent.size() + branch.detail.size() + branch.kind.size();
  }
  return bytes;
}

}  // namespace

PastTransactions::Kept PastTransactions::Make(TransactionView view) {
  // Evidence only identifies prepared branches, and none is prepared any more.
  for (BranchView& branch : view.branches) branch.evidence = {};
  const size_t bytes = BytesOf(view);
  const Duration took = PhasesOf(view.times, view.times.ended).commit();
  return {.view = std::move(view), .took = took, .bytes = bytes};
}

void PastTransactions::AddSlow(TransactionView view) {
  DropOldSlow(view.times.ended);
  Kept one = Make(std::move(view));
  slow_bytes_ += one.bytes;
  auto faster = std::find_if(slow_.begin(), slow_.end(),
                             [&](const Kept& other) { return other.took < one.took; });
  slow_.insert(faster, std::move(one));
  while (slow_.size() > kCountMax || slow_bytes_ > kBytesMax) {
    slow_bytes_ -= slow_.back().bytes;
    slow_.pop_back();
  }
  oldest_slow_ = {};
  for (const Kept& other : slow_) {
    const MonotonicTime ended = other.view.times.ended;
    oldest_slow_ = IsSet(oldest_slow_) ? std::min(oldest_slow_, ended) : ended;
  }
}

void PastTransactions::DropOldSlow(MonotonicTime now) {
  std::erase_if(slow_, [&](const Kept& one) {
    const bool old = now - one.view.times.ended > kSlowFor;
    if (old) slow_bytes_ -= one.bytes;
    return old;
  });
}

void PastTransactions::AddAborted(TransactionView view) {
  Kept one = Make(std::move(view));
  aborted_bytes_ += one.bytes;
  aborted_.push_front(std::move(one));
  while (aborted_.size() > kCountMax || aborted_bytes_ > kBytesMax) {
    // A client that requested the rollback already knows the reason.
    auto last = std::find_if(aborted_.rbegin(), aborted_.rend(), [](const Kept& other) {
      return other.view.abort && other.view.abort->cause == AbortCause::kClientRollback;
    });
    auto gone = last == aborted_.rend() ? std::prev(aborted_.end()) : std::prev(last.base());
    aborted_bytes_ -= gone->bytes;
    aborted_.erase(gone);
  }
}

const TransactionView* PastTransactions::Find(const Gtrid& gtrid) const {
  auto is_it = [&](const Kept& one) { return one.view.gtrid == gtrid; };
  if (auto it = std::find_if(slow_.begin(), slow_.end(), is_it); it != slow_.end()) {
    return &it->view;
  }
  auto it = std::find_if(aborted_.begin(), aborted_.end(), is_it);
  return it == aborted_.end() ? nullptr : &it->view;
}

PastAnswer PastTransactions::Show(size_t limit, MonotonicTime now) const {
  PastAnswer answer;
  for (const Kept& one : slow_) {
    if (answer.slowest.size() >= limit) break;
    if (now - one.view.times.ended <= kSlowFor) answer.slowest.push_back(one.view);
  }
  for (const Kept& one : aborted_) {
    if (answer.aborted.size() >= limit) break;
    answer.aborted.push_back(one.view);
  }
  for (auto* views : {&answer.slowest, &answer.aborted}) {
    for (TransactionView& view : *views) view.now = now;
  }
  return answer;
}

}  // namespace assent::coordinator
