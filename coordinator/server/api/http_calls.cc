#include "coordinator/server/api/http_calls.h"

#include <chrono>
#include <utility>

#include "assent/v1/admin_service.grpc.pb.h"
#include "base/http/http_server.h"
#include "base/net/address.h"
#include "coordinator/server/api/console.h"
#include "coordinator/server/config/first_members.h"

namespace assent::coordinator {
namespace {

// Total timeout for the lookup; the HTTP client waits meanwhile.
constexpr std::chrono::seconds kAskLeaderMax{1};

// Only the leader knows its HTTP address. It is not cached, so that it is never stale.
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
      {"POST", "/v1/batches", "assent.v1.BatchService.Batch",
       "Runs and commits a whole transaction"},
      {"GET", "/v1/transactions", transactions + "List", "Lists live and unfinished transactions"},
      {"GET", "/v1/past-transactions", transactions + "ListPast",
       "Lists the slowest commits of the last hour and the latest aborts"},
      {"GET", "/v1/transactions/{gtrid}", transactions + "Get", "Returns a transaction"},
      {"POST", "/v1/transactions/{gtrid}/commit", transactions + "Commit",
       "Commits a transaction; retry while the outcome is UNKNOWN"},
      {"POST", "/v1/transactions/{gtrid}/rollback", transactions + "Rollback", "Rolls back"},
      {"POST", "/v1/transactions/{gtrid}/start-join", transactions + "StartJoin",
       "Starts a called service's unit of work, which Commit waits for"},
      {"POST", "/v1/transactions/{gtrid}/finish-join", transactions + "FinishJoin",
       "Finishes a called service's unit of work, or reports its failure"},
      {"POST", "/v1/transactions/{gtrid}/await-join", transactions + "AwaitJoin",
       "Waits for the outcome after a join, or releases its branches"},
      {"POST", "/v1/transactions/{gtrid}/branches", transactions + "AddBranch",
       "Registers an app-held branch"},
      {"POST", "/v1/transactions/{gtrid}/forget", admin + "Forget", "Forgets a heuristic outcome"},
      {"POST", "/v1/transactions/{gtrid}/end", admin + "EndTransaction",
       "Rolls back a live transaction as an operator, with an audit entry"},
      {"GET", "/v1/in-doubt", admin + "ListInDoubt", "Lists decided but unfinished transactions"},
      {"GET", "/v1/orphans", admin + "ListOrphans", "Lists orphaned prepared branches"},
      {"POST", "/v1/resolutions", admin + "Resolve", "Resolves prepared branches manually"},
      {"POST", "/v1/examinations", admin + "Examine", "Tests databases and reports their problems"},
      {"POST", "/v1/finished", transactions + "ReportFinished",
       "Reports app-held branches that the application has ended"},
      {"GET", "/v1/status", admin + "GetStatus", "Returns node, agent and resource status"},
      {"GET", "/v1/metrics", admin + "GetMetrics", "Returns metrics in Prometheus text format"},
      {"POST", "/v1/resources/{resource}/pause", admin + "Pause", "Pauses a resource"},
      {"POST", "/v1/resources/{resource}/resume", admin + "Resume", "Resumes a resource"},
      {"POST", "/v1/resources/{resource}/init", admin + "InitResource",
       "Creates Assent's tables in a resource"},
      {"GET", "/v1/resources", admin + "ListResources", "Lists the catalog of resources"},
      {"POST", "/v1/resources/{resource}/remove", admin + "RemoveResource",
       "Removes a resource, or one of its agents, from the catalog"},
      {"POST", "/v1/resources/confirm", admin + "ConfirmResources",
       "Declares the catalog complete"},
      {"POST", "/v1/resources/{resource}/accept", admin + "AcceptResource",
       "Accepts a refused server for a resource"},
      {"GET", "/v1/resources/{resource}/torn", admin + "ListTorn",
       "Lists the committed transactions that a resource may have lost"},
      {"POST", "/v1/resources/{resource}/clear", admin + "ClearResource",
       "Clears a resource's finding of lost commits"},
      {"GET", "/v1/resources/{resource}/outbox", admin + "ListOutbox",
       "Lists the destinations and messages of a resource's outbox"},
      {"POST", "/v1/resources/{resource}/outbox", admin + "ManageOutbox",
       "Installs or changes a resource's outbox, or reads a message"},
      {"POST", "/v1/agents/{agent_id}/drain", admin + "DrainAgent",
       "Drains an agent and reports its remaining work"},
      {"POST", "/v1/backup-points", admin + "BackupPoint",
       "Creates a named point to which all databases can be restored together"},
      {"POST", "/v1/questions", admin + "Ask",
       "Runs a query on several databases in parallel and merges the results"},
      {"GET", "/v1/locks", locks + "ListLocks", "Lists held named locks"},
      {"GET", "/v1/locks/{name}", locks + "WatchLock",
       "Returns a lock's holders; with wait_ms, waits for a change"},
      {"POST", "/v1/locks/{name}/acquire", locks + "AcquireLock", "Acquires a lock"},
      {"POST", "/v1/locks/{name}/release", locks + "ReleaseLock", "Releases a client's lock"},
      {"POST", "/v1/locks/{name}/check", locks + "CheckLock",
       "Checks that a fencing token is still valid"},
      {"POST", "/v1/leases/{client}/renew", locks + "RenewLease", "Renews a client's lease"},
      {"GET", "/v1/policy", admin + "GetPolicy", "Returns the access policy and its denials"},
      {"POST", "/v1/policy", admin + "ApplyPolicy", "Replaces the access policy"},
      {"GET", "/v1/acts", admin + "ListActs", "Lists audit entries, newest first"},
      {"GET", "/v1/members", admin + "ListMembers", "Lists group members"},
      {"POST", "/v1/members", admin + "AddMember", "Adds a node as a learner"},
      {"POST", "/v1/groups", admin + "SetGroups", "Adds or retires groups of coordinators"},
      {"POST", "/v1/members/{id}/promote", admin + "PromoteMember", "Makes a learner a voter"},
      {"POST", "/v1/members/{id}/remove", admin + "RemoveMember", "Removes a node"},
      {"POST", "/v1/leadership/transfer", admin + "TransferLeadership",
       "Transfers leadership to another node"},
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
                                                         grpc::Server& server,
                                                         access::Guard& guard) {
  DialNode dial;
  std::function<std::string(const std::string&)> find_leader;
  // With TLS but no trusted CA, this node cannot connect to others.
  if (options.tls.empty() || !options.tls.ca_file.empty()) {
    const Result<DialNode> dialer = NodeDialer(options);
    if (!dialer.ok()) return dialer.status();
    dial = *dialer;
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
                                  .find_leader = std::move(find_leader),
                                  .guard = &guard});
}

}  // namespace assent::coordinator
