#include "base/rpc/status.h"

#include "base/rpc/error_details.h"
#include "base/utf8_prefix.h"

namespace assent::rpc {

grpc::Status ToGrpc(const Status& status, const v1::ErrorDetail& detail) {
  if (status.ok()) return grpc::Status::OK;
  std::string message = status.message();
  if (message.size() > kMessageBytesMax) {
    message = Utf8Prefix(message, kMessageBytesMax - 3) + "...";
  }
  return grpc::Status(static_cast<grpc::StatusCode>(status.code()), message,
                      detail.SerializeAsString());
}

Status FromGrpc(const grpc::Status& status, v1::ErrorDetail* detail) {
  if (detail != nullptr) *detail = ReadErrorDetail(status.error_details());
  if (status.ok()) return Ok();
  int code = status.error_code();
  bool known = code > 0 && code <= static_cast<int>(Code::kUnauthenticated);
  return {known ? static_cast<Code>(code) : Code::kUnknown, status.error_message()};
}

}  // namespace assent::rpc
