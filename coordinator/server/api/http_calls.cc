#include "coordinator/server/api/http_calls.h"

#include <grpcpp/create_channel.h>

#include <chrono>
#include <utility>

#include "assent/v1/admin_service.grpc.pb.h"
#include "base/http/http_server.h"
#include "base/net/address.h"
#include "base/rpc/credentials.h"
#include "base/rpc/dial.h"
#include "coordinator/server/api/console.h"
#include "coordinator/server/config/first_members.h"

namespace assent::coordinator {
namespace {

// For the whole question: who asked waits for it.
constexpr std::chrono::seconds kAskLeaderMax{1};

// The leader alone knows where its HTTP is. Asked each time, so that the answer is never an old
// one.
std::string AskLeader(const std::shared_ptr<grpc::Channel>& leader) {
  const auto stub = v1::AdminService::NewStub(leader);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kAskLeaderMax);
  v1::GetStatusReply status;
  return stub->GetStatus(&context, {}, &status).ok() ? status.api_address() : "";
}

}  // namespace

std::vector<http_api::Route> HttpRoutes() {
  const std::string transactions = "assent.v1.TransactionService.";
  const std::string admin = "assent.v1.AdminService.";
  const std::string locks = "assent.v1.LockService.";
  return {
      {"POST", "/v1/transactions", transactions + "Begin", "Begins a transaction"},
      {"GET", "/v1/transactions", transactions + "List", "Those that are not over"},
      {"GET", "/v1/past-transactions", transactions + "ListPast",
       "The slowest commits of the last hour, and the last aborted transactions"},
      {"GET", "/v1/transactions/{gtrid}", transactions + "Get", "What is known of one"},
      {"POST", "/v1/transactions/{gtrid}/commit", transactions + "Commit",
       "Commits it, and tells the outcome; repeat it until that is not UNKNOWN"},
      {"POST", "/v1/transactions/{gtrid}/rollback", transactions + "Rollback", "Rolls it back"},
      {"POST", "/v1/transactions/{gtrid}/start-join", transactions + "StartJoin",
       "Starts a called service's unit of work, which Commit waits for"},
      {"POST", "/v1/transactions/{gtrid}/finish-join", transactions + "FinishJoin",
       "Finishes that unit of work, or reports its failure"},
      {"POST", "/v1/transactions/{gtrid}/forget", admin + "Forget",
       "Drops the memory of a heuristic outcome"},
      {"POST", "/v1/transactions/{gtrid}/end", admin + "EndTransaction",
       "Rolls a live one back for an operator, who goes on record"},
      {"GET", "/v1/in-doubt", admin + "ListInDoubt", "Those that are decided, and have not ended"},
      {"GET", "/v1/orphans", admin + "ListOrphans", "Prepared branches that nobody will end"},
      {"POST", "/v1/resolutions", admin + "Resolve",
       "Ends prepared branches that the group can't decide"},
      {"POST", "/v1/examinations", admin + "Examine",
       "Has databases tried for real, and says what is wrong with each"},
      {"POST", "/v1/finished", transactions + "ReportFinished",
       "Reports app-held branches that the application has ended"},
      {"GET", "/v1/status", admin + "GetStatus", "The node, its agents and their databases"},
      {"GET", "/v1/metrics", admin + "GetMetrics", "The node's metrics, as text for Prometheus"},
      {"POST", "/v1/resources/{resource}/pause", admin + "Pause", "Keeps new branches from it"},
      {"POST", "/v1/resources/{resource}/resume", admin + "Resume", "Lets it have them again"},
      {"POST", "/v1/resources/{resource}/init", admin + "InitResource",
       "Has its agents make the tables that they keep there"},
      {"GET", "/v1/resources", admin + "ListResources", "Lists the catalog of resources"},
      {"POST", "/v1/resources/{resource}/remove", admin + "RemoveResource",
       "Removes a resource, or one of its agents, from the catalog"},
      {"POST", "/v1/resources/confirm", admin + "ConfirmResources",
       "Declares the catalog complete"},
      {"POST", "/v1/agents/{agent_id}/drain", admin + "DrainAgent",
       "Keeps new branches from an agent, and tells what it still has to end"},
      {"POST", "/v1/backup-points", admin + "BackupPoint",
       "Names a moment to which all databases can be restored together"},
      {"POST", "/v1/questions", admin + "Ask",
       "Has databases answer one query side by side, and folds what they say"},
      {"GET", "/v1/locks", locks + "ListLocks", "The named locks that are held"},
      {"GET", "/v1/locks/{name}", locks + "WatchLock",
       "Who holds a lock; or, with wait_ms, as soon as that changes"},
      {"POST", "/v1/locks/{name}/acquire", locks + "AcquireLock", "Takes a lock, or waits for it"},
      {"POST", "/v1/locks/{name}/release", locks + "ReleaseLock", "Gives a client's lock back"},
      {"POST", "/v1/locks/{name}/check", locks + "CheckLock",
       "Whether a token is still that of a holder"},
      {"POST", "/v1/leases/{client}/renew", locks + "RenewLease", "Keeps all locks of a client"},
      {"GET", "/v1/acts", admin + "ListActs", "What operators did, newest first"},
      {"GET", "/v1/members", admin + "ListMembers", "The nodes of the group"},
      {"POST", "/v1/members", admin + "AddMember", "Adds a node as a learner"},
      {"POST", "/v1/groups", admin + "SetGroups", "Adds or retires groups of coordinators"},
      {"POST", "/v1/members/{id}/promote", admin + "PromoteMember", "Makes a learner a voter"},
      {"POST", "/v1/members/{id}/remove", admin + "RemoveMember", "Removes a node"},
      {"POST", "/v1/leadership/transfer", admin + "TransferLeadership",
       "Hands the lead to another node"},
  };
}

std::string ApiAddress(const Options& options) {
  if (http::IsOff(options.api_listen)) return "";
  const auto own = net::SplitHostPort(options.api_listen);
  const auto known = net::SplitHostPort(ClientAddress(options));
  if (!own || !known) return "";
  if (net::IsLoopback(own->host) && !net::IsLoopback(known->host)) return "";
  const bool is_v6 = known->host.find(':') != std::string::npos;
  return (is_v6 ? "[" + known->host + "]" : known->host) + ":" + own->port;
}

Result<std::unique_ptr<http_api::Server>> ServeHttpCalls(const Options& options,
                                                         grpc::Server& server) {
  DialNode dial;
  std::function<std::string(const std::string&)> find_leader;
  // A node without an authority to trust can dial nobody.
  if (options.tls.empty() || !options.tls.ca_file.empty()) {
    auto credentials = rpc::ChannelCredentials(options.tls);
    if (!credentials.ok()) return credentials.status();
    dial = [credentials = *credentials](const std::string& address) {
      return grpc::CreateCustomChannel(address, credentials, rpc::DialArguments(address));
    };
    find_leader = [dial](const std::string& leader) { return AskLeader(dial(leader)); };
  }
  const std::shared_ptr<http_api::ClosableChannel> own = http_api::ChannelTo(server);
  return http_api::Server::Start({.program = "assentd",
                                  .option = "api_listen",
                                  .address = options.api_listen,
                                  .tls = options.tls,
                                  .body_bytes_max = options.message_bytes_max,
                                  .routes = HttpRoutes(),
                                  .pages = ConsolePages(own, std::move(dial)),
                                  .channel = own,
                                  .find_leader = std::move(find_leader)});
}

}  // namespace assent::coordinator
