#include "coordinator/server/driver/member_queries.h"

#include <future>
#include <memory>

#include "assent/v1/admin_service.grpc.pb.h"

namespace assent::coordinator {

constexpr std::chrono::seconds kMemberQueryTimeout{2};

std::optional<txlog::GroupProgress> MembersOfGroup(Driver& driver) {
  const auto promise = std::make_shared<std::promise<Answer<txlog::GroupProgress>>>();
  auto future = promise->get_future();
  const bool posted = driver.TryPost(MembersCall{
      [promise](Answer<txlog::GroupProgress> answer) { promise->set_value(std::move(answer)); }});
  if (!posted || future.wait_for(kMemberQueryTimeout) != std::future_status::ready)
    return std::nullopt;
  const auto answer = future.get();
  const auto* progress = std::get_if<txlog::GroupProgress>(&answer);
  if (progress == nullptr || !progress->complete) return std::nullopt;
  return *progress;
}

Result<v1::GetStatusReply> StatusOfMember(const MemberDialer& dialer, const txlog::Member& member) {
  const Result<DialNode> dial = dialer();
  if (!dial.ok()) return dial.status();
  const auto channel = (*dial)(member.address);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kMemberQueryTimeout);
  v1::GetStatusReply reply;
  const grpc::Status asked = v1::AdminService::NewStub(channel)->GetStatus(&context, {}, &reply);
  if (!asked.ok()) return Unavailable(asked.error_message());
  if (reply.node() != std::to_string(member.id))
    return Unavailable("another node has that address");
  return reply;
}

}  // namespace assent::coordinator
