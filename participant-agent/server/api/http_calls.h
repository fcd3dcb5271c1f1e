// The agent's calls over HTTP.
#pragma once

#include <grpcpp/server.h>

#include <memory>
#include <vector>

#include "base/status.h"
#include "http-api/server.h"
#include "participant-agent/server/config/options.h"

namespace assent::agent {

// Every call of BranchService.
std::vector<http_api::Route> HttpRoutes();

// On api_listen, which is not off. `server` has the service, and must outlive the calls. Errors:
// those of http_api::Server::Start.
Result<std::unique_ptr<http_api::Server>> ServeHttpCalls(const Options& options,
                                                         grpc::Server& server,
                                                         access::Guard& guard);

}  // namespace assent::agent
