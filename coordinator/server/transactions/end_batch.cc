#include "coordinator/server/transactions/end_batch.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"

namespace assent::coordinator {

void EndBatch::Add(const Gtrid& gtrid) {
  ends_.push_back(gtrid);
  if (ends_.size() >= node_.limits().end_batch_max && !refused_) {
    Flush();
  } else if (!timer_) {
    timer_ = node_.timers().Add(node_.now() + node_.limits().end_delay, [this] { Flush(); });
  }
}

void EndBatch::Flush(bool with_next) {
  node_.timers().Cancel(std::exchange(timer_, std::nullopt));
  refused_ = false;
  if (ends_.empty() || !node_.Ready()) return;
  ASSENT_FAILPOINT("coord.end.before");
  // A backlog may build up while the log refuses ENDs, and record size is limited.
  const size_t batch_max = node_.limits().end_batch_max;
  const std::vector<Gtrid> all = std::exchange(ends_, {});
  for (size_t from = 0; from < all.size(); from += batch_max) {
    const size_t to = std::min(all.size(), from + batch_max);
    End record{.gtrids = {all.begin() + static_cast<ptrdiff_t>(from),
                          all.begin() + static_cast<ptrdiff_t>(to)}};
    node_.Propose(
        record, [this, gtrids = record.gtrids] { Refused(gtrids); }, with_next);
  }
}

void EndBatch::LetRide() {
  if (!timer_ || refused_) return;
  if (node_.now() >= timer_->first - node_.limits().end_delay / 2) Flush(/*with_next=*/true);
}

void EndBatch::Refused(const std::vector<Gtrid>& gtrids) {
  if (!node_.Ready()) return;
  on_refused_();
  ends_.insert(ends_.end(), gtrids.begin(), gtrids.end());
  refused_ = true;
  if (!timer_) timer_ = node_.timers().Add(node_.now() + kRefusedRetry, [this] { Flush(); });
}

void EndBatch::Clear() {
  ends_.clear();
  node_.timers().Cancel(std::exchange(timer_, std::nullopt));
}

}  // namespace assent::coordinator
