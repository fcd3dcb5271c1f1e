// gRPC's interceptors run after decoding, so this file wraps the method handlers instead. It uses
// the same classes of grpc::internal as generated code does.
#include "base/rpc/checked_services.h"

#include <grpc/byte_buffer.h>
#include <grpc/byte_buffer_reader.h>

#include <deque>
#include <string>

#include "assent/v1/transaction_service.grpc.pb.h"  // The handlers' header differs between versions.
#include "base/check.h"
#include "base/rpc/list_limits.h"
#include "base/rpc/status.h"

namespace assent::rpc {
namespace {

class CheckedHandler final : public grpc::internal::MethodHandler {
 public:
  CheckedHandler(MethodHandler& inner, const google::protobuf::Descriptor& type)
      : inner_(inner), type_(type) {}

  void* Deserialize(grpc_call* call, grpc_byte_buffer* request, grpc::Status* status,
                    void** data) override {
    const Status checked = Check(request);
    if (checked.ok()) return inner_.Deserialize(call, request, status, data);
    RawHandler(nullptr).Deserialize(call, request, status, data);
    *status = ToGrpc(checked);
    return nullptr;
  }

  void RunHandler(const HandlerParameter& call) override {
    // gRPC reports its own decoding errors as INTERNAL.
    if (call.status.error_code() != grpc::INVALID_ARGUMENT) return inner_.RunHandler(call);
    // Given the error, a handler would answer UNIMPLEMENTED without a message.
    RawHandler refuse([&call](grpc::CallbackServerContext* context, const auto*, auto*) {
      grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
      reactor->Finish(call.status);
      return reactor;
    });
    refuse.RunHandler({call.call, call.server_context, nullptr, grpc::Status::OK,
                       call.internal_data, call.call_requester});
  }

 private:
  using RawHandler = grpc::internal::CallbackUnaryHandler<grpc::ByteBuffer, grpc::ByteBuffer>;

  Status Check(grpc_byte_buffer* request) const {
    grpc_byte_buffer_reader reader;
    if (request == nullptr || grpc_byte_buffer_length(request) <= kUncheckedBytesMax ||
        grpc_byte_buffer_reader_init(&reader, request) == 0) {
      return Ok();
    }
    const grpc::Slice bytes(grpc_byte_buffer_reader_readall(&reader), grpc::Slice::STEAL_REF);
    grpc_byte_buffer_reader_destroy(&reader);
    return CheckLists({reinterpret_cast<const char*>(bytes.begin()), bytes.size()}, type_);
  }

  MethodHandler& inner_;
  const google::protobuf::Descriptor& type_;
};

class CheckedService final : public grpc::Service {
 public:
  CheckedService(grpc::Service& inner, const google::protobuf::ServiceDescriptor& service) {
    // GetHandler is protected; a member pointer makes it callable on another service.
    const auto handler_of = &CheckedService::GetHandler;
    for (int i = 0; i < service.method_count(); ++i) {
      const google::protobuf::MethodDescriptor& method = *service.method(i);
      paths_.push_back("/" + std::string(service.full_name()) + "/" + std::string(method.name()));
      AddMethod(new Method(paths_.back().c_str(), TypeOf(method), nullptr));
      MarkMethodCallback(i, new CheckedHandler(*(inner.*handler_of)(i), *method.input_type()));
    }
  }

 private:
  using Method = grpc::internal::RpcServiceMethod;

  static Method::RpcType TypeOf(const google::protobuf::MethodDescriptor& method) {
    if (method.client_streaming()) {
      return method.server_streaming() ? Method::BIDI_STREAMING : Method::CLIENT_STREAMING;
    }
    return method.server_streaming() ? Method::SERVER_STREAMING : Method::NORMAL_RPC;
  }

  std::deque<std::string> paths_;  // gRPC keeps pointers to them.
};

}  // namespace

grpc::Service* CheckedServices::Wrap(grpc::Service& service, const char* name) {
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
  ASSENT_CHECK(type != nullptr);
  return wrappers_.emplace_back(std::make_unique<CheckedService>(service, *type)).get();
}

}  // namespace assent::rpc
