#include "coordinator/server/driver/member_versions.h"

#include <future>
#include <memory>

#include "assent/v1/admin_service.grpc.pb.h"
#include "base/log/log.h"

namespace assent::coordinator {
namespace {

constexpr std::chrono::seconds kVersionTimeout{2};
// The nodes of a new group start within seconds. An upgrade may take days.
constexpr uint64_t kEagerLooks = 50;
constexpr uint64_t kLooksPerQuestion = 10;

std::optional<txlog::GroupProgress> MembersOfGroup(Driver& driver) {
  const auto promise = std::make_shared<std::promise<Answer<txlog::GroupProgress>>>();
  auto future = promise->get_future();
  const bool posted = driver.TryPost(MembersCall{
      [promise](Answer<txlog::GroupProgress> answer) { promise->set_value(std::move(answer)); }});
  if (!posted || future.wait_for(kVersionTimeout) != std::future_status::ready) return std::nullopt;
  const auto answer = future.get();
  const auto* progress = std::get_if<txlog::GroupProgress>(&answer);
  if (progress == nullptr || !progress->complete) return std::nullopt;
  return *progress;
}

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
    const Result<uint32_t> reads = RecordSetOf(member);
    if (reads.ok() ? *reads >= settings_.record_set : settings_.vouched) continue;
    return "node " + std::to_string(member.id) + " at " + member.address +
           (reads.ok() ? " runs an older version, or has a lower record_set"
                       : " is unreachable: " + reads.status().message());
  }
  return std::nullopt;
}

Result<uint32_t> MemberVersions::RecordSetOf(const txlog::Member& member) const {
  const Result<DialNode> dial = settings_.dialer();
  if (!dial.ok()) return dial.status();
  const auto channel = (*dial)(member.address);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kVersionTimeout);
  v1::GetStatusReply reply;
  const grpc::Status asked = v1::AdminService::NewStub(channel)->GetStatus(&context, {}, &reply);
  if (!asked.ok()) return Unavailable(asked.error_message());
  if (reply.node() != std::to_string(member.id))
    return Unavailable("another node has that address");
  return reply.readable_record_set();
}

}  // namespace assent::coordinator
