// The coordinator's calls over HTTP: which paths there are, and the way to the leader.
#pragma once

#include <grpcpp/server.h>

#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "coordinator/server/config/options.h"
#include "http-api/server.h"

namespace assent::coordinator {

// Every call of TransactionService and AdminService, but for streams that only our programs speak.
std::vector<http_api::Route> HttpRoutes();

// How others reach api_listen, "host:port"; empty: it is off, or only this machine reaches it while
// others reach `listen`.
std::string ApiAddress(const Options& options);

// On api_listen, which is not off. `server` has the services, and must outlive the calls. Errors:
// those of http_api::Server::Start.
Result<std::unique_ptr<http_api::Server>> ServeHttpCalls(const Options& options,
                                                         grpc::Server& server);

}  // namespace assent::coordinator
