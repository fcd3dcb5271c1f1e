#include "participant-agent/server/api/direct_branches.h"

#include <utility>
#include <variant>
#include <vector>

#include "base/rpc/list_limits.h"
#include "base/rpc/status.h"
#include "participant-agent/server/api/branch_service.h"
#include "participant-agent/server/api/proto_convert.h"

namespace assent::agent {
namespace {

class DirectCaller final : public direct::Handler {
 public:
  DirectCaller(EventInbox& driver, std::shared_ptr<direct::Connection> connection,
               std::string client)
      : driver_(driver), connection_(std::move(connection)), client_(std::move(client)) {}

  void Take(std::span<const direct::Frame> frames) override {
    for (const direct::Frame& frame : frames) {
      const auto* type = frame.kind == direct::Kind::kOpen ? v1::OpenRequest::descriptor()
                                                           : v1::ExecuteRequest::descriptor();
      if (Status lists = rpc::CheckLists(frame.payload, *type); !lists.ok()) {
        Refuse(frame.id, rpc::ToGrpc(lists));
      } else if (frame.kind == direct::Kind::kOpen && Parse(frame, &open_)) {
        Result<OpenAsked> asked = ReadOpen(open_);
        if (asked.ok()) asked->client = client_;
        Keep<OpenAnswer, v1::OpenReply>(frame.id, std::move(asked));
      } else if (frame.kind == direct::Kind::kExecute && Parse(frame, &execute_)) {
        Keep<ExecuteAnswer, v1::ExecuteReply>(frame.id, ReadExecute(execute_));
      } else {
        Refuse(frame.id, {grpc::INTERNAL, "the call is unreadable: is each text UTF-8?"});
      }
    }
    const size_t taken = driver_.TryPostAll(std::exchange(events_, {}));
    for (size_t i = taken; i < ids_.size(); ++i) Refuse(ids_[i], ToGrpc(InboxFull()));
    ids_.clear();
  }

 private:
  template <typename T, typename Proto, typename Asked>
  void Keep(uint64_t id, Result<Asked> asked) {
    if (!asked.ok()) return Refuse(id, rpc::ToGrpc(asked.status()));
    asked->reply = [connection = connection_, id](Answer<T> answer) {
      if (T* told = std::get_if<T>(&answer)) {
        Proto reply;
        Fill(*told, &reply);
        connection->Add(direct::Kind::kMessage, id, &reply, std::move(told->held));
      } else {
        connection->AddError(direct::Kind::kError, id, ToGrpc(std::get<CallError>(answer)));
      }
      connection->Flush();
    };
    events_.emplace_back(*std::move(asked));
    ids_.push_back(id);
  }

  void Refuse(uint64_t id, const grpc::Status& why) {
    connection_->AddError(direct::Kind::kError, id, why);
  }

  EventInbox& driver_;
  const std::shared_ptr<direct::Connection> connection_;
  const std::string client_;
  v1::OpenRequest open_;
  v1::ExecuteRequest execute_;
  std::vector<Event> events_;
  std::vector<uint64_t> ids_;  // Of the events.
};

}  // namespace

direct::MakeHandler DirectBranches(EventInbox& driver) {
  return [&driver](std::shared_ptr<direct::Connection> connection, const direct::Origin& origin) {
    return std::make_unique<DirectCaller>(driver, std::move(connection), origin.client);
  };
}

}  // namespace assent::agent
