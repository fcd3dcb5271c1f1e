// The link to one coordinator node: connects, sends the hello, and reconnects. It posts received
// messages to the driver and sends the driver's batches.
//
// A dedicated thread connects, waits between retries and sends heartbeats on an idle stream. The
// stream uses a direct connection if the coordinator offers one, and gRPC otherwise.
#pragma once

#include <grpcpp/security/credentials.h>

#include <memory>
#include <string>
#include <thread>

#include "assent/v1/agent_link.grpc.pb.h"
#include "base/clock.h"
#include "base/direct/dial.h"
#include "base/mutex.h"
#include "base/rpc/link_metrics.h"
#include "base/rpc/renewed_credentials.h"
#include "base/tls/renewed_context.h"
#include "participant-agent/server/links/link_stream.h"
#include "participant-agent/server/state/coordinator_link.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

struct LinkSecurity {
  std::shared_ptr<rpc::RenewedChannelCredentials> credentials;
  std::string server_name;  // The name required in certificates. Empty: the target host.
  std::shared_ptr<tls::RenewedContext> direct = nullptr;  // The same files. Null: no TLS.
  const access::Guard* guard = nullptr;  // If set, links to revoked nodes are closed.
};

class Link final : public CoordinatorLink {
 public:
  // CheckSilence cancels a stream on which nothing has arrived for `silence_max`.
  Link(std::string target, const LinkSecurity& security, EventInbox& driver,
       Duration silence_max = Duration::max());
  ~Link() override;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // CoordinatorLink. Thread-safe.
  const std::string& target() const override { return target_; }
  void SetHello(const link::AgentHello& hello) override EXCLUDES(mutex_);
  void Send(link::AgentInput said) override EXCLUDES(mutex_);
  void CheckSilence(MonotonicTime now) override EXCLUDES(mutex_);
  void Refuse() override EXCLUDES(mutex_);
  void Stop() override EXCLUDES(mutex_);

  const rpc::LinkMetrics& metrics() const { return metrics_; }
  // As LinkStream::certificate_end; 0 also without a stream.
  int64_t CertificateEnd() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return stream_ == nullptr ? 0 : stream_->certificate_end();
  }

  static constexpr auto kHeartbeat = std::chrono::milliseconds(300);

 private:
  static constexpr auto kDialAgainMin = std::chrono::milliseconds(50);

  void Run();
  // Creates a channel if there is none or the certificate was renewed.
  void TakeCredentials();
  // Runs one stream to its end and returns its final status.
  grpc::Status Converse() EXCLUDES(mutex_);
  // Returns null if the stream must use gRPC, or an error if the coordinator is unreachable.
  Result<std::shared_ptr<direct::Connection>> DialDirectly(direct::Dial& dial) EXCLUDES(mutex_);
  // False: stop.
  bool WaitForHello() EXCLUDES(mutex_);
  void BackOff(bool long_wait) EXCLUDES(mutex_);

  const std::string target_;
  EventInbox& driver_;
  const LinkSecurity security_;
  const Duration silence_max_;
  // Link thread only.
  std::shared_ptr<grpc::ChannelCredentials> credentials_;  // Of the stub's channel.
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::AgentLink::Stub> stub_;
  direct::Tries direct_tries_;
  Duration dial_again_ = kDialAgainMin;
  std::string complained_;  // The last error that was logged since the link was up.
  rpc::LinkMetrics metrics_;

  Mutex mutex_;
  CondVar changed_;
  v1::Hello hello_ GUARDED_BY(mutex_);
  uint64_t hello_version_ GUARDED_BY(mutex_) = 0;  // 0: none yet.
  uint64_t said_version_ GUARDED_BY(mutex_) = 0;   // On the present stream, or the last.
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool refused_ GUARDED_BY(mutex_) = false;
  bool silent_ GUARDED_BY(mutex_) = false;  // The present stream was cancelled for its silence.
  direct::Dial* dial_ GUARDED_BY(mutex_) = nullptr;  // While it runs.
  // The current stream, shared with threads that are sending on it.
  std::shared_ptr<LinkStream> stream_ GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace assent::agent
