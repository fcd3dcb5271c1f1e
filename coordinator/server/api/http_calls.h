// The coordinator's HTTP API: its routes, and how to locate the leader.
#pragma once

#include <grpcpp/server.h>

#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "coordinator/server/config/options.h"
#include "http-api/server.h"

namespace assent::coordinator {

// All calls of TransactionService and AdminService, except the internal streams.
std::vector<http_api::Route> HttpRoutes();

// The advertised "host:port" of api_listen. Empty if it is off, or if it is local-only while
// `listen` is not.
std::string ApiAddress(const Options& options);

// Serves on api_listen, which must be enabled. `server` has the services and must outlive the
// calls. Errors: see http_api::Server::Start.
Result<std::unique_ptr<http_api::Server>> ServeHttpCalls(const Options& options,
                                                         grpc::Server& server,
                                                         access::Guard& guard);

}  // namespace assent::coordinator
