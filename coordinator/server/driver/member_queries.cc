#include "coordinator/server/driver/member_queries.h"

#include <future>
#include <memory>

#include "assent/v1/admin_service.grpc.pb.h"

namespace assent::coordinator {

namespace {

constexpr std::chrono::seconds kMemberQueryTimeout{2};

template <typename Call, typename T>
std::optional<T> QueryDriver(Driver& driver) {
  const auto promise = std::make_shared<std::promise<Answer<T>>>();
  auto future = promise->get_future();
  const bool posted =
      driver.TryPost(Call{[promise](Answer<T> answer) { promise->set_value(std::move(answer)); }});
  if (!posted || future.wait_for(kMemberQueryTimeout) != std::future_status::ready)
    return std::nullopt;
  auto answer = future.get();
  auto* result = std::get_if<T>(&answer);
  if (result == nullptr) return std::nullopt;
  return std::move(*result);
}

}  // namespace

std::optional<txlog::GroupProgress> ProgressOfGroup(Driver& driver) {
  return QueryDriver<MembersCall, txlog::GroupProgress>(driver);
}

std::optional<txlog::GroupProgress> MembersOfGroup(Driver& driver) {
  auto progress = ProgressOfGroup(driver);
  return progress && progress->complete ? progress : std::nullopt;
}

std::optional<StatusAnswer> StatusOfGroup(Driver& driver) {
  return QueryDriver<StatusCall, StatusAnswer>(driver);
}

Result<v1::GetStatusReply> StatusOfMember(const MemberDialer& dialer, const txlog::Member& member) {
  const Result<DialNode> dial = dialer();
  if (!dial.ok()) return dial.status();
  return StatusOfMember((*dial)(member.address), member, 0);
}

Result<v1::GetStatusReply> StatusOfMember(const std::shared_ptr<grpc::Channel>& channel,
                                          const txlog::Member& member, uint32_t group) {
  grpc::ClientContext context;
  if (group != 0) context.AddMetadata(kGroupHeader, std::to_string(group));
  context.set_deadline(std::chrono::system_clock::now() + kMemberQueryTimeout);
  v1::GetStatusReply reply;
  const grpc::Status asked = v1::AdminService::NewStub(channel)->GetStatus(&context, {}, &reply);
  if (!asked.ok()) return Unavailable(asked.error_message());
  if (reply.node() != std::to_string(member.id))
    return Unavailable("another node has that address");
  return reply;
}

}  // namespace assent::coordinator
