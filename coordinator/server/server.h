// One coordinator node: owns everything. Members are destroyed in reverse order, which is the order
// of shutting down.
#pragma once

#include <grpcpp/server.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/direct/server.h"
#include "base/http/http_server.h"
#include "base/metrics/process.h"
#include "base/metrics/sampler.h"
#include "base/mutex.h"
#include "base/rpc/checked_services.h"
#include "base/rpc/keep_awake.h"
#include "base/rpc/port.h"
#include "base/status.h"
#include "coordinator/server/access/peer_access.h"
#include "coordinator/server/api/grpc_services.h"
#include "coordinator/server/config/options.h"
#include "coordinator/server/driver/agent_reach.h"
#include "coordinator/server/driver/driver.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/driver/member_versions.h"
#include "coordinator/server/further_groups.h"
#include "coordinator/server/links/agent_links.h"
#include "coordinator/server/monitoring/group_metrics.h"
#include "coordinator/server/monitoring/health_metrics.h"
#include "coordinator/server/monitoring/log_metrics.h"
#include "coordinator/server/records/record_codec.h"
#include "coordinator/tracing/span_exporter.h"
#include "http-api/server.h"
#include "txlog/etcd/etcd_log.h"
#include "txlog/replicated/replicated_log.h"

namespace assent::coordinator {

// Initializes the empty or absent data_dir for an initial member of a new group. Returns the
// cluster UUID, which is random unless configured. Errors: see txlog::BootstrapGroup.
Result<std::string> BootstrapNode(const Options& options);

// The same for a node that joins a group later. Errors: those of txlog::BootstrapJoining.
Status JoinNode(const Options& options);

class Server {
 public:
  // Reads the log, joins the group and starts serving. A sole member is leader on return.
  // `on_fatal` is called, on any thread, after a later fatal error; it should end the process.
  //
  // Errors: those of txlog::ReplicatedLog::Open, rpc::StartServer and http::Server::Start, worded
  // for users.
  static Result<std::unique_ptr<Server>> Start(const Options& options,
                                               std::function<void(Status)> on_fatal);
  // Waiting clients receive UNAVAILABLE; links and the log are closed cleanly.
  ~Server();

  // Reloads the etcd password and certificates if they have changed.
  void RenewEtcd();

  // Before a leader shuts down: drains live transactions and transfers leadership, bounded by
  // transfer_drain and an election timeout. Does nothing if no node could take over.
  void HandOver();

  // The listen address, with the actual port if 0 was requested.
  const std::string& address() const { return address_; }

 private:
  Server(const Options& options, std::function<void(Status)> on_fatal);
  Limits DriverLimits();
  Status OpenPages();
  Status OpenTracing();
  Status OpenLog();
  Status OpenEtcdLog();
  Status OpenRaftLog();
  Status Listen();
  void OnServing(bool serving);
  void OnFurtherServing(bool serving);
  void PrepareFurtherGroups(std::unique_ptr<FurtherLogs> logs);
  void TellNode(v1::GetStatusReply* status) const;
  std::string MetricsText() const;
  void LookAtGroup();

  const Options options_;
  const std::function<void(Status)> on_fatal_;
  std::string address_;
  SystemClock clock_;
  const MonotonicTime started_ = clock_.Now();
  RecordCodec codec_;
  access::Guard guard_;
  PeerAccess peer_access_{guard_, options_};

  Mutex mutex_;
  CondVar changed_;
  bool serving_ GUARDED_BY(mutex_) = false;  // Group 0.
  int serving_further_ GUARDED_BY(mutex_) = 0;
  bool failed_ GUARDED_BY(mutex_) = false;
  Status failure_ GUARDED_BY(mutex_);
  // Set once gRPC runs; OnServing tells its health service.
  grpc::Server* health_ GUARDED_BY(mutex_) = nullptr;

  SpanMetrics span_metrics_;
  std::unique_ptr<SpanExporter> spans_;  // Null: tracing is off.
  HealthMetrics health_metrics_{clock_};
  Driver driver_;
  Drivers drivers_{driver_};
  LogMetrics log_metrics_;
  metrics::Process process_;
  metrics::Gauge snapshot_bytes_;
  GroupMetrics group_metrics_;
  std::unique_ptr<txlog::DecisionLog> log_;
  std::atomic<txlog::EtcdLog*> etcd_log_ = nullptr;  // Null with another engine.
  std::string password_trouble_;                     // Last error logged. Used by RenewEtcd only.
  std::atomic<const txlog::TransportMetrics*> peer_metrics_ =
      nullptr;  // Null before the log is open.
  std::unique_ptr<FurtherLogs> further_logs_;
  std::atomic<FurtherEtcdLogs*> further_etcd_logs_ = nullptr;  // The same, with that engine.
  std::unique_ptr<FurtherGroups> further_;  // Its logs may use the connections of log_.
  std::thread driver_thread_;
  EntryPoint entry_;
  GrpcServices services_{entry_};
  AgentLinks links_;
  rpc::KeepAwake keep_awake_;
  std::unique_ptr<direct::Server> direct_;
  std::atomic<const direct::Server*> direct_metrics_ = nullptr;  // The same, for other threads.
  rpc::CheckedServices checked_;
  std::unique_ptr<grpc::Server> grpc_;
  std::unique_ptr<rpc::Port> port_;
  std::unique_ptr<MemberVersions> versions_;
  std::unique_ptr<AgentReach> reach_;
  std::unique_ptr<http_api::Server> http_calls_;  // Null: api_listen is off.
  std::unique_ptr<http::Server> pages_;           // Only reads the others' metrics.
  std::unique_ptr<metrics::Sampler> sampler_;     // Samples values for pages_.
};

}  // namespace assent::coordinator
