#include "coordinator/server/api/direct_client.h"

#include <utility>

#include "base/rpc/list_limits.h"
#include "base/rpc/stack_arena.h"
#include "base/rpc/status.h"
#include "coordinator/server/api/conversation.h"

namespace assent::coordinator {
namespace {

class DirectConversation final : public Conversation {
 public:
  DirectConversation(const EntryPoint& entry, std::string client, access::IdentityPtr identity,
                     std::shared_ptr<direct::Connection> connection)
      : Conversation(entry, std::move(client), std::move(identity)),
        connection_(std::move(connection)) {}

 private:
  void Gather(const v1::ClientAnswer& answer) override {
    connection_->Add(direct::Kind::kMessage, answer.id(), &answer);
  }
  void Flush() override { connection_->Flush(); }

  const std::shared_ptr<direct::Connection> connection_;
};

class DirectClient final : public direct::Handler {
 public:
  DirectClient(const EntryPoint& entry, std::shared_ptr<direct::Connection> connection,
               const direct::Origin& origin)
      : connection_(std::move(connection)),
        conversation_(std::make_shared<DirectConversation>(entry, origin.client, origin.identity,
                                                           connection_)) {
    conversation_->Introduce(origin.request.client());
  }
  ~DirectClient() override { conversation_->Leave(); }

  void Take(std::span<const direct::Frame> frames) override {
    for (const direct::Frame& frame : frames) {
      if (Status s = rpc::CheckLists(frame.payload, *v1::ClientCall::descriptor()); !s.ok()) {
        connection_->AddError(direct::Kind::kError, frame.id, rpc::ToGrpc(s));
        continue;
      }
      rpc::StackArena arena;
      auto& call = arena.Make<v1::ClientCall>();
      if (frame.kind != direct::Kind::kMessage || !Parse(frame, &call)) {
        connection_->AddError(
            direct::Kind::kError, frame.id,
            {grpc::INTERNAL, "the request is unreadable: check that all text is UTF-8"});
        continue;
      }
      call.set_id(frame.id);
      conversation_->Read(call);
    }
    conversation_->Post();
  }

 private:
  const std::shared_ptr<direct::Connection> connection_;
  const std::shared_ptr<Conversation> conversation_;
};

}  // namespace

direct::MakeHandler DirectClients(const EntryPoint& entry) {
  return [&entry](std::shared_ptr<direct::Connection> connection, const direct::Origin& origin) {
    return std::make_unique<DirectClient>(entry, std::move(connection), origin);
  };
}

}  // namespace assent::coordinator
