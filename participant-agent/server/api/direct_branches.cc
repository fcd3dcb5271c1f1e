#include "participant-agent/server/api/direct_branches.h"

#include <utility>
#include <variant>

#include "base/rpc/list_limits.h"
#include "base/rpc/status.h"
#include "participant-agent/server/api/admission.h"
#include "participant-agent/server/api/proto_convert.h"

namespace assent::agent {
namespace {

class DirectCaller final : public direct::Handler {
 public:
  DirectCaller(Gate gate, std::shared_ptr<direct::Connection> connection,
               const direct::Origin& origin)
      : connection_(std::move(connection)),
        caller_{[name = origin.client] { return name; }, origin.identity},
        admission_(gate, [this](uint64_t id, const CallError& why) { Refuse(id, ToGrpc(why)); }) {}

  void Take(std::span<const direct::Frame> frames) override {
    for (const direct::Frame& frame : frames) {
      const auto* type = frame.kind == direct::Kind::kOpen ? v1::OpenRequest::descriptor()
                                                           : v1::ExecuteRequest::descriptor();
      if (Status lists = rpc::CheckLists(frame.payload, *type); !lists.ok()) {
        Refuse(frame.id, rpc::ToGrpc(lists));
      } else if (frame.kind == direct::Kind::kOpen && Parse(frame, &open_)) {
        Submit<OpenAnswer, v1::OpenReply>(frame.id, open_);
      } else if (frame.kind == direct::Kind::kExecute && Parse(frame, &execute_)) {
        Submit<ExecuteAnswer, v1::ExecuteReply>(frame.id, execute_);
      } else {
        Refuse(frame.id, {grpc::INTERNAL,
                          "cannot decode the request: check that every string is valid UTF-8"});
      }
    }
    admission_.Flush();
  }

 private:
  template <typename T, typename Proto, typename Request>
  void Submit(uint64_t id, const Request& request) {
    auto send = [connection = connection_, id](Answer<T> answer) {
      if (T* value = std::get_if<T>(&answer)) {
        Proto reply;
        Fill(*value, &reply);
        connection->Add(direct::Kind::kMessage, id, &reply, std::move(value->held));
      } else {
        connection->AddError(direct::Kind::kError, id, ToGrpc(std::get<CallError>(answer)));
      }
      connection->Flush();
    };
    admission_.Admit(caller_, CallOf<Request, Reply<T>>{request, std::move(send)}, id);
  }

  void Refuse(uint64_t id, const grpc::Status& why) {
    connection_->AddError(direct::Kind::kError, id, why);
  }

  const std::shared_ptr<direct::Connection> connection_;
  const Caller caller_;
  Admission admission_;
  v1::OpenRequest open_;
  v1::ExecuteRequest execute_;
};

}  // namespace

direct::MakeHandler DirectBranches(Gate gate) {
  return [gate](std::shared_ptr<direct::Connection> connection, const direct::Origin& origin) {
    return std::make_unique<DirectCaller>(gate, std::move(connection), origin);
  };
}

}  // namespace assent::agent
