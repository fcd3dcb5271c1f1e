#include "coordinator/server/further_groups.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log/log.h"
#include "coordinator/server/monitoring/metrics_page.h"

namespace assent::coordinator {

struct FurtherGroups::Member {
  Member(const FurtherGroupsOptions& options, const Clock& clock, const Codec& codec)
      : driver(options.limits, clock, codec, options.on_fatal) {}

  Driver driver;
  std::unique_ptr<txlog::DecisionLog> log;
  std::thread thread;
};

FurtherGroups::FurtherGroups(Drivers& drivers, FurtherLogs& logs, const Clock& clock,
                             const Codec& codec, FurtherGroupsOptions options)
    : drivers_(drivers),
      logs_(logs),
      clock_(clock),
      codec_(codec),
      options_(std::move(options)),
      on_disk_(logs.CountOnDisk()),
      keeper_(drivers, options_.node_id, options_.members) {}

FurtherGroups::~FurtherGroups() { Stop(); }

void FurtherGroups::Start() {
  if (on_disk_ > 1) Open({});
}

void FurtherGroups::Open(GroupsTold told) {
  told.more.push_back({.count = on_disk_, .members = {}});
  MutexLock lock(mutex_);
  told_ = std::move(told);
  changed_.NotifyAll();
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
}

void FurtherGroups::Stop() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    changed_.NotifyAll();
  }
  if (thread_.joinable()) thread_.join();
  MutexLock lock(mutex_);
  for (auto& [group, member] : members_) member->driver.Stop();
  for (auto& [group, member] : members_) {
    if (member->thread.joinable()) member->thread.join();
  }
}

void FurtherGroups::Run() {
  MonotonicTime look = std::chrono::steady_clock::now() + GroupKeeper::kLook;
  std::optional<GroupsTold> again;  // To retry: resources ran out, or etcd was unavailable.
  while (true) {
    std::optional<GroupsTold> told;
    {
      MutexLock lock(mutex_);
      while (!stopping_ && !told_ && changed_.WaitUntil(mutex_, look)) {
      }
      if (stopping_) return;
      told = std::exchange(told_, std::nullopt);
    }
    if (told) again.reset();
    const bool looks = std::chrono::steady_clock::now() >= look;
    if (looks && again) told = std::exchange(again, std::nullopt);
    if (told) {
      Status opened = OpenAll(*told);
      if (opened.code() == Code::kResourceExhausted || opened.code() == Code::kUnavailable) {
        LogWarning("groups_not_opened",
                   {{"error", opened.message()}, {"effect", "retrying every second"}});
        again = std::move(told);
      } else if (!opened.ok()) {
        return options_.on_fatal(opened);
      }
    }
    if (!looks) continue;
    keeper_.Look();
    look = std::chrono::steady_clock::now() + GroupKeeper::kLook;
  }
}

// ---- Opening ------------------------------------------------------------------------------------

Status FurtherGroups::OpenAll(const GroupsTold& told) {
  uint32_t next = 1;
  Status opened;
  for (const MoreGroups& more : told.more) {
    while (opened.ok() && next < std::min(more.count, kGroupsMax)) {
      GroupStart start = told.first;
      start.group = next;
      if (drivers_.Find(next) == nullptr) opened = OpenOne(start, more);
      if (opened.ok()) ++next;
    }
  }
  // Even if one failed to open: all groups wait until those led here adopt the new layout.
  const bool more = next != drivers_.count();
  drivers_.SetLayout(told.layout, next);
  if (more) options_.on_opened();
  if (opened.ok()) return opened;
  return {opened.code(), "group " + std::to_string(next) + ": " + opened.message()};
}

Status FurtherGroups::OpenOne(const GroupStart& start, const MoreGroups& with) {
  const uint32_t group = start.group;
  auto member = std::make_unique<Member>(options_, clock_, codec_);
  Driver& driver = member->driver;
  driver.OnServing([this, group, led = false](bool leads) mutable {
    if (std::exchange(led, leads) == leads) return;
    LogInfo(leads ? "group_led" : "group_left", {{"group", group}});
    options_.on_serving(leads);
  });
  if (options_.take_traced) driver.OnTraced(options_.take_traced);
  driver.Attach(drivers_);
  auto opened = logs_.Open(start, with, driver);
  if (!opened.ok()) return opened.status();
  member->log = *std::move(opened);
  driver.Attach(*member->log);
  member->thread = std::thread([&driver] { driver.Run(); });
  drivers_.Add(group, driver);
  MutexLock lock(mutex_);
  members_[group] = std::move(member);
  return Ok();
}

// ---- Monitoring ---------------------------------------------------------------------------------

void FurtherGroups::Expose(metrics::Page& page) const {
  MutexLock lock(mutex_);
  for (const auto& [group, member] : members_) {
    page.LabelAll({{"group", std::to_string(group)}});
    coordinator::Expose(member->driver.metrics(), page);
    ExposeQueues(member->driver.metrics(), member->driver.queue_depth(), page);
  }
  page.LabelAll({});
}

std::vector<std::string> FurtherGroups::WhyNotServing() const {
  std::vector<std::string> reasons;
  MutexLock lock(mutex_);
  for (const auto& [group, member] : members_) {
    for (const std::string& reason : coordinator::WhyNotServing(member->driver.metrics())) {
      reasons.push_back("group " + std::to_string(group) + ": " + reason);
    }
  }
  return reasons;
}

}  // namespace assent::coordinator
