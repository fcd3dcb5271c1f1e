// Blocking questions to the leaders of the coordinator groups, about the outbox of one resource.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "link/outbox_messages.h"

namespace assent::outbox {

// Thread-safe, with one caller of each question at a time.
class Leaders {
 public:
  // Sends a link::SealQuestion with these gtrids, and must not block. Answers arrive through Take.
  using Send = std::function<void(std::vector<Gtrid>)>;

  explicit Leaders(Send send) : send_(std::move(send)) {}

  // A transaction whose leader does not answer within a second is left out.
  std::map<Gtrid, link::SealState> StatesOf(const std::set<Gtrid>& gtrids) EXCLUDES(mutex_);
  // Empty if every group seals all branches of the resource.
  std::string WhyUnready() EXCLUDES(mutex_);

  // The answer of one group out of `groups`.
  void Take(const link::SealAnswer& answer, uint32_t group, uint32_t groups) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  const Send send_;
  Mutex mutex_;
  CondVar changed_;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::set<Gtrid> awaited_ GUARDED_BY(mutex_);
  std::map<Gtrid, link::SealState> states_ GUARDED_BY(mutex_);
  uint32_t groups_ GUARDED_BY(mutex_) = 1;
  std::map<uint32_t, std::string> unready_ GUARDED_BY(mutex_);  // By group.
};

}  // namespace assent::outbox
