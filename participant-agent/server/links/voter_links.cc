#include "participant-agent/server/links/voter_links.h"

#include <grpcpp/create_channel.h>

#include <chrono>
#include <utility>

#include "base/log/log.h"
#include "base/rpc/dial.h"
#include "link/voter_wire.h"

namespace assent::agent {
namespace {

// An answer waits for the other agent's disk.
constexpr std::chrono::seconds kCallTime{2};

}  // namespace

struct VoterLinks::Call {
  std::string address;
  grpc::ClientContext context;
  v1::AskVotersRequest request;
  v1::AskVotersReply reply;
};

VoterLinks::VoterLinks(LinkSecurity security, EventInbox& driver)
    : security_(std::move(security)), driver_(driver) {}

VoterLinks::~VoterLinks() {
  MutexLock lock(mutex_);
  for (Call* call : calls_) call->context.TryCancel();
  while (!calls_.empty()) ended_.Wait(mutex_);
}

void VoterLinks::Ask(const std::string& address, std::vector<link::VoterAsked> asks) {
  if (auto current = security_.credentials->Current(); current != credentials_) {
    credentials_ = std::move(current);
    for (auto& [name, stub] : stubs_) outdated_.push_back(std::move(stub));
    stubs_.clear();
  }
  std::unique_ptr<v1::VoterService::Stub>& stub = stubs_[address];
  if (stub == nullptr) {
    grpc::ChannelArguments arguments = rpc::DialArguments(address);
    if (!security_.server_name.empty()) {
      arguments.SetSslTargetNameOverride(security_.server_name);
    }
    stub = v1::VoterService::NewStub(grpc::CreateCustomChannel(address, credentials_, arguments));
  }
  auto* call = new Call;
  call->address = address;
  call->context.set_deadline(std::chrono::system_clock::now() + kCallTime);
  for (const link::VoterAsked& asked : asks) link::Fill(asked, call->request.add_requests());
  {
    MutexLock lock(mutex_);
    calls_.insert(call);
  }
  stub->async()->Ask(&call->context, &call->request, &call->reply,
                     [this, call](const grpc::Status& status) { Answered(call, status); });
}

void VoterLinks::Answered(Call* call, const grpc::Status& status) {
  std::vector<link::VoterReplied> replies;
  for (const v1::VoterAnswer& answer : call->reply.answers()) {
    if (Result<link::VoterReplied> reply = link::FromProto(answer); reply.ok()) {
      replies.push_back(*std::move(reply));
    }
  }
  if (status.ok()) driver_.Post(VotersReplied{.replies = std::move(replies)});
  MutexLock lock(mutex_);
  if (status.ok()) {
    silent_.erase(call->address);
  } else if (silent_.insert(call->address).second) {
    LogWarning("voter_unreachable",
               {{"address", call->address}, {"error", status.error_message()}});
  }
  calls_.erase(call);
  delete call;
  ended_.NotifyAll();
}

}  // namespace assent::agent
