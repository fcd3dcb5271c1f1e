#include "coordinator/server/driver/member_versions.h"

#include "base/log/log.h"

namespace assent::coordinator {
namespace {

// The nodes of a new group start within seconds. An upgrade may take days.
constexpr uint64_t kEagerLooks = 50;
constexpr uint64_t kLooksPerQuestion = 10;

}  // namespace

void MemberVersions::Look() {
  for (Driver* driver : drivers_.all()) {
    if (!driver->awaits_record_set(settings_.record_set)) continue;
    if (++looks_in_vain_ > kEagerLooks && looks_in_vain_ % kLooksPerQuestion != 0) return;
    const auto progress = MembersOfGroup(*driver);
    if (!progress) return;
    if (const auto why = WhyWait(*progress)) {
      if (std::exchange(logged_, *why) != *why) LogInfo("record_set_waits", {{"reason", *why}});
      return;
    }
    looks_in_vain_ = 0;
    MembersRead read{.record_set = settings_.record_set};
    for (const txlog::Member& member : progress->group.members) read.members.insert(member.id);
    driver->Post(std::move(read));
  }
}

std::optional<std::string> MemberVersions::WhyWait(const txlog::GroupProgress& progress) const {
  for (const txlog::Member& member : progress.group.members) {
    if (member.id == settings_.node_id) continue;
    const auto reads = StatusOfMember(settings_.dialer, member);
    if (reads.ok() ? reads->readable_record_set() >= settings_.record_set : settings_.vouched)
      continue;
    return "node " + std::to_string(member.id) + " at " + member.address +
           (reads.ok() ? " runs an older version, or has a lower record_set"
                       : " is unreachable: " + reads.status().message());
  }
  return std::nullopt;
}

}  // namespace assent::coordinator
