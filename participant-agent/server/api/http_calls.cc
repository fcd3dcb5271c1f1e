#include "participant-agent/server/api/http_calls.h"

#include <string>

#include "participant-agent/server/api/admission.h"

namespace assent::agent {

std::vector<http_api::Route> HttpRoutes() {
  const std::string branches = "assent.v1.BranchService.";
  return {
      {"POST", "/v1/branches", branches + "Open",
       "Opens a branch of a transaction and optionally runs its first statements"},
      {"POST", "/v1/branches/{gid}/execute", branches + "Execute",
       "Runs statements and returns their rows"},
      {"POST", "/v1/branches/{gid}/stream", branches + "ExecuteStream",
       "Runs one statement and streams its rows"},
      {"POST", "/v1/branches/{gid}/vote", branches + "Vote",
       "Looks up an app-held branch that is prepared"},
      {"POST", "/v1/app-held-branches", branches + "Enlist",
       "Registers a branch on a session of the application"},
  };
}

Result<std::unique_ptr<http_api::Server>> ServeHttpCalls(const Options& options,
                                                         grpc::Server& server,
                                                         access::Guard& guard) {
  return http_api::Server::Start({.program = "assent-agent",
                                  .option = "api_listen",
                                  .address = options.api_listen,
                                  .tls = options.tls,
                                  .body_bytes_max = kRequestBytesMax,
                                  .routes = HttpRoutes(),
                                  .channel = http_api::ChannelTo(server),
                                  .guard = &guard});
}

}  // namespace assent::agent
