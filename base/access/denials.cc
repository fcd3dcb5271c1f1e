#include "base/access/denials.h"

namespace assent::access {

bool Denials::Add(const Denial& denial) {
  total_.Add();
  const MutexLock lock(mutex_);
  size_t of_caller = 0;
  for (Denial& known : listed_) {
    if (known.caller != denial.caller) continue;
    ++of_caller;
    if (known.action != denial.action || known.missing != denial.missing) continue;
    ++known.count;
    return false;
  }
  if (listed_.size() >= kListedMax || of_caller >= kListedPerCallerMax) {
    ++unlisted_;
    return false;
  }
  listed_.emplace_back(denial).count = 1;
  return true;
}

void Denials::CopyTo(Report* report) const {
  const MutexLock lock(mutex_);
  report->denials = listed_;
  report->unlisted = unlisted_;
}

}  // namespace assent::access
