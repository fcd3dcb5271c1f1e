// Applies CheckLists (list_limits.h) to the requests of gRPC services before gRPC decodes them.
#pragma once

#include <grpcpp/server_builder.h>

#include <memory>
#include <vector>

namespace assent::rpc {

// Must outlive the gRPC server.
class CheckedServices {
 public:
  // Returns the service to register in place of `service`, a generated CallbackService of `Api`.
  // Messages of client streams are not checked: their reactors use DecodeRequest.
  template <typename Api>
  grpc::Service* Wrap(typename Api::CallbackService& service) {
    return Wrap(service, Api::service_full_name());
  }

 private:
  grpc::Service* Wrap(grpc::Service& service, const char* name);

  std::vector<std::unique_ptr<grpc::Service>> wrappers_;
};

}  // namespace assent::rpc
