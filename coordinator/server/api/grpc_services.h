// The coordinator's services over gRPC. HTTP calls arrive here too, by an
// in-process channel.
#pragma once

#include <grpcpp/server_builder.h>

#include <memory>
#include <set>
#include <vector>

#include "base/mutex.h"
#include "base/rpc/checked_services.h"
#include "coordinator/server/api/backup_stream.h"
#include "coordinator/server/api/client_stream.h"

namespace assent::coordinator {

// Must outlive the gRPC server.
class GrpcServices {
 public:
  explicit GrpcServices(const EntryPoint& entry) : entry_(entry) {}

  void Register(grpc::ServerBuilder& builder, rpc::CheckedServices& checked);
  // Ends the streams of clients, once the drivers have answered their calls.
  void CloseStreams() EXCLUDES(mutex_);

 private:
  ClientStream* OpenStream(grpc::CallbackServerContext* context) EXCLUDES(mutex_);

  const EntryPoint& entry_;
  std::vector<std::shared_ptr<grpc::Service>> services_;
  BackupSlot backups_;
  Mutex mutex_;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::set<std::shared_ptr<ClientStream>> streams_ GUARDED_BY(mutex_);  // Shared with gRPC.
};

}  // namespace assent::coordinator
