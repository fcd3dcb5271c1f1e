// The agent server. Owns all components, ordered for safe destruction.
#pragma once

#include <grpcpp/server.h>

#include <memory>
#include <thread>
#include <vector>

#include "base/direct/server.h"
#include "base/http/http_server.h"
#include "base/metrics/process.h"
#include "base/metrics/sampler.h"
#include "base/rpc/checked_services.h"
#include "base/rpc/keep_awake.h"
#include "base/rpc/port.h"
#include "base/types/checkup.h"
#include "http-api/server.h"
#include "participant-agent/server/api/grpc_services.h"
#include "participant-agent/server/database/disposer.h"
#include "participant-agent/server/driver/driver.h"
#include "participant-agent/server/links/links.h"
#include "participant-agent/server/links/voter_links.h"
#include "participant-agent/server/outbox/outboxes.h"

namespace assent::agent {

// Makes the adapter of a resource, for gids of `cluster`. Null is not allowed.
using ManagerFactory = std::function<std::unique_ptr<adapters::ResourceManager>(
    const ResourceOptions& resource, const std::string& cluster)>;

class Server {
 public:
  // Opens the journal, listens, and starts connecting. Databases and coordinators may become
  // available later. `factory` creates the adapters (MakeManager or a test double); `disk` stores
  // the journal.
  //
  // Errors: those of Journal::Open, rpc::StartServer and http::Server::Start.
  static Result<std::unique_ptr<Server>> Start(const Options& options, ManagerFactory factory,
                                               FileCalls& disk = FileCalls::OfSystem());

  // Stops accepting work and rolls back unprepared branches. Prepared branches remain prepared and
  // are recovered at the next start.
  ~Server();

  // Applies the resources, destinations and services of `options`, and reads their secrets. The
  // other options must be those of Start. Call it from one thread, also without a change.
  void Reload(const Options& options);

  // The port that was bound; 1 for a unix socket.
  int port() const { return port_->number(); }

 private:
  Server(const Options& options, std::unique_ptr<Journal> journal,
         std::unique_ptr<Outboxes> outboxes, ManagerFactory factory);
  Status Listen(std::shared_ptr<grpc::ServerCredentials> credentials);
  Status ListenForVoters(std::shared_ptr<grpc::ServerCredentials> credentials);
  Status OpenPages();
  std::vector<checkup::Check> LookAtSelf() const;

  Options options_;  // Constant once the port is bound.
  access::Guard guard_;
  EventInbox inbox_{kInboxMax};
  std::unique_ptr<Journal> journal_;  // Posts completed fsyncs to the inbox.
  std::unique_ptr<Links> links_;
  const SystemClock clock_;
  ResultMemory result_memory_;
  const std::unique_ptr<Outboxes> outboxes_;
  std::unique_ptr<Driver> driver_;
  Disposer removed_databases_;
  std::unique_ptr<VoterLinks> voter_links_;
  BranchServiceImpl service_{{inbox_, guard_}};
  VoterServiceImpl voter_service_{{inbox_, guard_}};
  rpc::KeepAwake keep_awake_;
  std::unique_ptr<direct::Server> direct_;
  rpc::CheckedServices checked_;
  std::unique_ptr<grpc::Server> grpc_;
  std::unique_ptr<rpc::Port> port_;
  std::unique_ptr<grpc::Server> voters_;  // On a port of its own. Null: no three-phase commits.
  std::unique_ptr<rpc::Port> voter_port_;
  std::unique_ptr<http_api::Server> http_calls_;  // Null: api_listen is off.
  std::thread driver_thread_;
  metrics::Process process_;
  std::unique_ptr<http::Server> pages_;  // Only reads the other components' metrics.
  std::unique_ptr<metrics::Sampler> sampler_;
};

}  // namespace assent::agent
