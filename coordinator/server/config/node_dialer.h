// Opens channels to the client addresses of other coordinators.
#pragma once

#include <grpcpp/channel.h>

#include <functional>
#include <memory>
#include <string>

#include "coordinator/server/config/options.h"

namespace assent::coordinator {

using DialNode = std::function<std::shared_ptr<grpc::Channel>(const std::string& address)>;

Result<DialNode> NodeDialer(const Options& options);

}  // namespace assent::coordinator
