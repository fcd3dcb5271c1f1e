// Owns the agent's links to coordinators.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "participant-agent/server/links/link.h"

namespace assent::agent {

// Thread-safe. Even a closed link lives as long as this object, since queued events may still refer
// to it.
class Links final : public Dialler {
 public:
  // `driver` must outlive this object.
  Links(LinkSecurity security, Duration silence_max, EventInbox& driver)
      : security_(std::move(security)), silence_max_(silence_max), driver_(driver) {}

  Link* Dial(const std::string& target) override EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    links_.push_back(std::make_unique<Link>(target, security_, driver_, silence_max_));
    return links_.back().get();
  }

  // In the order of dialling.
  std::vector<Link*> All() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    std::vector<Link*> all;
    for (const auto& link : links_) all.push_back(link.get());
    return all;
  }

 private:
  const LinkSecurity security_;
  const Duration silence_max_;
  EventInbox& driver_;
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<Link>> links_ GUARDED_BY(mutex_);
};

}  // namespace assent::agent
