#include "coordinator/server/server.h"

#include <filesystem>
#include <future>
#include <system_error>
#include <utility>
#include <vector>

#include "base/http/health.h"
#include "base/log/log.h"
#include "base/random.h"
#include "base/rpc/listener.h"
#include "base/rpc/renewed_credentials.h"
#include "base/rpc/services.h"
#include "base/tls/certificate_ends.h"
#include "base/types/self_check.h"
#include "coordinator/server/api/direct_client.h"
#include "coordinator/server/api/http_calls.h"
#include "coordinator/server/config/first_members.h"
#include "coordinator/server/monitoring/etcd_health.h"
#include "coordinator/server/monitoring/metrics_page.h"
#include "coordinator/tracing/export_settings.h"
#include "link/inspection_wire.h"
#include "txlog/etcd/group.h"
#include "txlog/storage/files.h"
#include "txlog/storage/posix_disk.h"
#include "txlog/transport/metrics_page.h"

namespace assent::coordinator {
namespace {

// How long replies in progress may take to be sent at shutdown.
constexpr std::chrono::milliseconds kGrace{500};

// Every node's certificate has this name in addition to its host, so that peers that do not know
// each other yet (after a member is added) can tell nodes from other callers.
constexpr char kPeerCertificateName[] = "assent-node";

uint32_t ReadableRecordSet(const Options& options) {
  return options.record_set == 0 ? kRecordSet : options.record_set;
}

txlog::NodeIdentity IdentityOf(const Options& options, std::string uuid) {
  return {.cluster = options.cluster,
          .cluster_uuid = std::move(uuid),
          .node_id = options.node_id,
          .group_incarnation = IncarnationOf(options),
          .directory = SystemRandom64()};
}

// Whether this exact group exists in etcd. A newly generated UUID never matches, so only a
// bootstrap with an explicit UUID can be repeated, as by a job that retries until it succeeds.
bool IsThere(const txlog::EtcdLogOptions& log, const std::string& uuid) {
  auto endpoints = txlog::etcd::Endpoints::Open(log.client);
  if (!endpoints.ok()) return false;
  auto identity = txlog::etcd::ReadIdentity(**endpoints, log.prefix);
  return identity.ok() && *identity == txlog::etcd::Identity{uuid, log.cluster};
}

}  // namespace

Result<std::string> BootstrapNode(const Options& options) {
  const std::string uuid = options.cluster_uuid.empty() ? RandomUuid() : options.cluster_uuid;
  // All members must write an identical record, so the first leader picks the incarnation. Also
  // with etcd, where an abandoned request may execute much later and create the group again.
  const bool alone = !UsesEtcd(options) && options.members.size() <= 1;
  const GroupStart start{.cluster = options.cluster,
                         .cluster_uuid = uuid,
                         .group = 0,
                         .incarnation = alone ? SystemRandom64() : 0,
                         .record_set = alone ? ReadableRecordSet(options) : 0};
  if (UsesEtcd(options)) {
    auto log = EtcdLogOptionsOf(options);
    if (!log.ok()) return log.status();
    Status in_etcd = txlog::etcd::BootstrapGroup(log->client, log->prefix, {uuid, options.cluster},
                                                 RecordCodec().Encode(start));
    if (in_etcd.ok() || IsThere(*log, uuid)) return uuid;
    return in_etcd;
  }
  txlog::PosixDisk disk;
  const std::vector<txlog::Member> members = FirstMembers(options);
  txlog::NodeIdentity identity = IdentityOf(options, uuid);
  identity.first_members = txlog::DigestOf(members);
  Status made =
      txlog::BootstrapGroup(disk, options.data_dir, identity, RecordCodec().Encode(start), members);
  if (!made.ok()) return made;
  return uuid;
}

Status JoinNode(const Options& options) {
  txlog::PosixDisk disk;
  return txlog::BootstrapJoining(disk, options.data_dir, IdentityOf(options, options.cluster_uuid));
}

namespace {

// The total size of the snapshots in a log's directory, including those of the other groups.
int64_t SnapshotBytes(const std::string& directory) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entries(directory, error);
  int64_t bytes = 0;
  for (; !error && entries != std::filesystem::recursive_directory_iterator();
       entries.increment(error)) {
    if (!txlog::ParseSnapshotName(entries->path().filename().string())) continue;
    std::error_code gone;  // A newer snapshot has replaced the file.
    const uintmax_t size = entries->file_size(gone);
    if (!gone) bytes += static_cast<int64_t>(size);
  }
  return bytes;
}

// Null without certificates.
metrics::Process::CertificateEnds CertificateEndsOf(const Options& options) {
  const tls::TlsFiles etcd = UsesEtcd(options) ? options.etcd.tls : tls::TlsFiles{};
  if (options.tls.empty() && etcd.empty()) return nullptr;
  return [own = options.tls, etcd] {
    std::map<std::string, int64_t> ends = tls::CertificateEnds(own);
    for (const auto& [option, end] : tls::CertificateEnds(etcd)) ends["etcd_" + option] = end;
    return ends;
  };
}

}  // namespace

Server::Server(const Options& options, std::function<void(Status)> on_fatal)
    : options_(options),
      on_fatal_(std::move(on_fatal)),
      driver_(DriverLimits(), clock_, codec_,
              [this](Status why) {
                {
                  MutexLock lock(mutex_);
                  failed_ = true;
                  failure_ = why;
                  changed_.NotifyAll();
                }
                on_fatal_(std::move(why));
              }),
      process_(UsesEtcd(options) ? "" : options.data_dir, CertificateEndsOf(options)),
      entry_(drivers_, guard_,
             {.node_id = options.node_id,
              .describe = std::bind_front(&Server::TellNode, this),
              .metrics_text = std::bind_front(&Server::MetricsText, this)}),
      links_(drivers_, guard_, options.node_id, clock_, {.silence_max = options.link_silence_max}) {
  driver_.OnServing([this](bool serving) { OnServing(serving); });
}

Limits Server::DriverLimits() {
  Limits limits = LimitsOf(options_);
  limits.guard = &guard_;
  limits.member_identity = std::bind_front(&PeerAccess::IdentityOf, &peer_access_);
  return limits;
}

Result<std::unique_ptr<Server>> Server::Start(const Options& options,
                                              std::function<void(Status)> on_fatal) {
  rpc::EnableHealthAndReflection();
  Options own = options;
  // With etcd, coordinators are stateless and have no permanent node id.
  if (UsesEtcd(options)) own.node_id = txlog::DrawProcessId();
  std::unique_ptr<Server> server(new Server(own, std::move(on_fatal)));
  // A Raft node applies its log only once it has a leader, and must not be open to all until then.
  if (!UsesEtcd(own)) {
    if (Status policy = server->guard_.Open(own.data_dir); !policy.ok()) return policy;
    server->guard_.MarkKnown();
  }
  if (Status pages = server->OpenPages(); !pages.ok()) return pages;
  if (Status tracing = server->OpenTracing(); !tracing.ok()) return tracing;
  if (Status opened = server->OpenLog(); !opened.ok()) return opened;
  if (Status listening = server->Listen(); !listening.ok()) return listening;
  if (ReadableRecordSet(own) > kInitialRecordSet) {
    server->versions_ = std::make_unique<MemberVersions>(
        server->drivers_, MemberVersions::Settings{.node_id = own.node_id,
                                                   .dialer = [own] { return NodeDialer(own); },
                                                   .vouched = own.record_set != 0,
                                                   .record_set = ReadableRecordSet(own)});
  }
  server->reach_ = std::make_unique<AgentReach>(
      server->drivers_, AgentReach::Settings{.node_id = own.node_id,
                                             .dialer = [own] { return NodeDialer(own); },
                                             .names_successor = !UsesEtcd(own)});
  LogInfo("ready",
          {{"address", server->address_}, {"cluster", own.cluster}, {"node", own.node_id}});
  return server;
}

// Runs first, so that the node can report its state while it replays a long log.
Status Server::OpenPages() {
  sampler_ = std::make_unique<metrics::Sampler>([this] {
    process_.Look();
    if (!UsesEtcd(options_)) snapshot_bytes_.Set(SnapshotBytes(options_.data_dir));
    if (peer_metrics_.load() != nullptr) LookAtGroup();
    health_metrics_.Sample(drivers_, peer_metrics_.load() != nullptr);
  });
  if (http::IsOff(options_.http_listen)) return Ok();
  auto health = [this] {
    std::vector<std::string> reasons = WhyNotServing(driver_.metrics());
    if (drivers_.count() > 1) {
      for (std::string& reason : further_->WhyNotServing()) reasons.push_back(std::move(reason));
    }
    if (const auto* etcd = etcd_log_.load()) reasons = WithEtcd(std::move(reasons), etcd->health());
    return http::HealthReply(reasons);
  };
  auto scrape = [this]() -> http::Reply {
    return {.content_type = metrics::kTextFormat, .body = MetricsText()};
  };
  auto pages =
      http::Server::Start({.option = "http_listen",
                           .address = options_.http_listen,
                           .tls = options_.tls,
                           .idle_timeout = options_.http_idle_timeout,
                           .guard = &guard_},
                          {{"/healthz", health}, {"/metrics", scrape}, {"/readyz", health}});
  if (!pages.ok()) return pages.status();
  pages_ = std::move(*pages);
  return Ok();
}

std::string Server::MetricsText() const {
  metrics::Page page;
  Expose(driver_.metrics(), page);
  Expose(log_metrics_, page);
  ExposeQueues(driver_.metrics(), driver_.queue_depth(), page);
  rpc::LinkMetrics::Expose(rpc::LinkMetrics::End::kCoordinator, {&links_.metrics()}, page);
  direct::Server::Expose(direct_metrics_.load(), page);
  Expose(RefusedCalls::OfProcess(), page);
  Expose(span_metrics_, page);
  process_.Expose(page);
  guard_.Expose(page);
  v1::GetStatusReply own;
  TellNode(&own);
  health_metrics_.Expose(own, page);
  if (const auto* peers = peer_metrics_.load()) {
    txlog::Expose(*peers, page);
    Expose(group_metrics_, page);
  }
  if (const auto* etcd = etcd_log_.load()) Expose(etcd->health(), page);
  if (drivers_.count() > 1) further_->Expose(page);
  return page.Text();
}

Status Server::OpenTracing() {
  auto spans = StartTracing(options_.tracing,
                            {{"service.name", "assentd"},
                             {"service.namespace", options_.cluster},
                             {"service.instance.id", std::to_string(options_.node_id)},
                             {"service.version", std::string(Version())}},
                            span_metrics_);
  if (!spans.ok()) return spans.status();
  spans_ = *std::move(spans);
  if (spans_ == nullptr) return Ok();
  driver_.OnTraced([this](TransactionView ended) { spans_->Take(std::move(ended)); });
  return Ok();
}

void Server::LookAtGroup() {
  driver_.TryPost(MembersCall{.reply = [this](Answer<txlog::GroupProgress> answer) {
    const auto* progress = std::get_if<txlog::GroupProgress>(&answer);
    if (progress != nullptr) group_metrics_.Take(*progress, options_.node_id);
  }});
}

Status Server::OpenLog() { return UsesEtcd(options_) ? OpenEtcdLog() : OpenRaftLog(); }

Status Server::OpenEtcdLog() {
  auto options = EtcdLogOptionsOf(options_);
  if (!options.ok()) return options.status();
  options->observer = &log_metrics_;
  options->on_death = on_fatal_;
  const auto loaded = std::make_shared<std::promise<void>>();
  const std::future<void> policy_known = loaded->get_future();
  options->on_loaded = [this, loaded] {
    driver_.Post(PostedTask{[this, loaded] {
      guard_.MarkKnown();
      loaded->set_value();
    }});
  };
  auto log = txlog::EtcdLog::Open(*options, driver_);
  if (!log.ok()) return log.status();
  options->on_loaded = nullptr;  // Only group 0 has the policy.
  auto further = std::make_unique<FurtherEtcdLogs>(*std::move(options));
  further_etcd_logs_.store(further.get());
  PrepareFurtherGroups(std::move(further));
  etcd_log_.store(log->get());
  log_ = std::move(*log);
  driver_.Attach(*log_);
  driver_thread_ = std::thread([this] { driver_.Run(); });
  // If the log takes longer to read, the ports open and refuse calls meanwhile.
  policy_known.wait_for(std::chrono::seconds(5));
  return Ok();
}

Status Server::OpenRaftLog() {
  const bool alone = options_.peer_listen.empty();
  const txlog::TransportOptions transport{
      .listen = options_.peer_listen,
      .advertise = PeerAddress(options_),
      .tls = options_.tls,
      .stranger_certificate_name = kPeerCertificateName,
      .authorize = std::bind_front(&PeerAccess::Authorize, &peer_access_)};
  const txlog::ReplicatedLogOptions options{.directory = options_.data_dir,
                                            .cluster = options_.cluster,
                                            .node_id = options_.node_id,
                                            .cluster_uuid = options_.cluster_uuid,
                                            .group_incarnation = IncarnationOf(options_),
                                            .segment_bytes = options_.segment_bytes,
                                            .snapshot_after_bytes = options_.snapshot_log_bytes,
                                            .election_timeout = options_.election_timeout,
                                            .explain = GtridsIn,
                                            .observer = &log_metrics_,
                                            .on_death = on_fatal_};
  auto log = txlog::ReplicatedLog::Open(options, alone ? nullptr : &transport, driver_);
  if (!log.ok()) return log.status();
  peer_metrics_.store((*log)->transport_metrics());
  PrepareFurtherGroups(std::make_unique<FurtherRaftLogs>(**log, options));
  log_ = std::move(*log);
  driver_.Attach(*log_);
  driver_thread_ = std::thread([this] { driver_.Run(); });
  if (!alone) return Ok();
  MutexLock lock(mutex_);
  while (!serving_ && !failed_) changed_.Wait(mutex_);
  return failed_ ? failure_ : Ok();
}

void Server::PrepareFurtherGroups(std::unique_ptr<FurtherLogs> logs) {
  further_logs_ = std::move(logs);
  Limits limits = DriverLimits();
  limits.groups = 1;     // Only group 0 counts them,
  limits.locks = false;  // and has named locks.
  FurtherGroupsOptions options{
      .limits = limits,
      .node_id = options_.node_id,
      .members = UsesEtcd(options_) ? GroupKeeper::Members::kNone : GroupKeeper::Members::kOwn,
      .on_serving = [this](bool serving) { OnFurtherServing(serving); },
      .on_opened = [this] { links_.Renew(); },
      .take_traced = {},
      .on_fatal = on_fatal_};
  if (spans_) {
    options.take_traced = [this](TransactionView ended) { spans_->Take(std::move(ended)); };
  }
  further_ =
      std::make_unique<FurtherGroups>(drivers_, *further_logs_, clock_, codec_, std::move(options));
  driver_.OnMoreGroups([this](GroupsTold told) { further_->Open(std::move(told)); });
  further_->Start();
}

void Server::RenewEtcd() {
  txlog::EtcdLog* etcd = etcd_log_.load();
  if (etcd == nullptr) return;
  Result<std::string> password = ReadEtcdPassword(options_.etcd);
  const std::string trouble = password.ok() ? "" : password.status().message();
  const bool is_news = std::exchange(password_trouble_, trouble) != trouble;
  if (!password.ok()) {
    if (is_news) LogError("password_not_read", {{"error", trouble}});
    return;
  }
  further_etcd_logs_.load()->Renew(*password);
  etcd->Renew(*std::move(password));
}

void Server::HandOver() {
  if (options_.peer_listen.empty() && !UsesEtcd(options_)) return;
  std::vector<std::future<void>> answers;
  for (Driver* driver : drivers_.all()) {
    auto answered = std::make_shared<std::promise<void>>();
    const bool asked = driver->Post(
        TransferCall{.drain = options_.transfer_drain,
                     .reply = [answered](Answer<MembershipAnswer>) { answered->set_value(); }});
    if (asked) answers.push_back(answered->get_future());
  }
  for (const std::future<void>& answer : answers) answer.wait();
}

Status Server::Listen() {
  auto credentials = rpc::ServerCredentials(options_.tls);
  if (!credentials.ok()) return credentials.status();
  grpc::ServerBuilder builder;
  services_.Register(builder, checked_);
  builder.RegisterService(&links_);
  builder.SetMaxReceiveMessageSize(static_cast<int>(options_.message_bytes_max));
  const bool local = options_.listen.starts_with(net::kUnixScheme);
  direct::ServerOptions direct{.tls = local ? tls::TlsFiles{} : options_.tls,
                               .payload_bytes_max = options_.message_bytes_max,
                               .purposes = {},
                               .guard = &guard_};
  if (options_.direct_connections) {
    direct.purposes = {{v1::DIRECT_PURPOSE_TRANSACTIONS, DirectClients(entry_)},
                       {v1::DIRECT_PURPOSE_LINK, links_.DirectLinks()}};
  }
  auto direct_server = direct::Server::Start(std::move(direct));
  if (!direct_server.ok()) return direct_server.status();
  direct_ = *std::move(direct_server);
  direct_metrics_.store(direct_.get());
  builder.RegisterService(checked_.Wrap<v1::DirectService>(*direct_));
  auto port = rpc::Port::Open({.option = "listen",
                               .address = options_.listen,
                               .credentials = *credentials,
                               .has_tls = !options_.tls.empty(),
                               .also_plaintext = !options_.tls.required(),
                               .connections = &guard_.connections()},
                              builder);
  if (!port.ok()) return port.status();
  port_ = *std::move(port);
  auto started = rpc::StartServer(builder, options_.bare_error_details);
  if (!started.ok()) return started.status();
  grpc_ = std::move(*started);
  port_->Start(*grpc_, direct_->AtPort());
  address_ = options_.listen;
  if (!local) {
    address_ = address_.substr(0, address_.rfind(':') + 1) + std::to_string(port_->number());
  }
  if (!http::IsOff(options_.api_listen)) {
    auto calls = ServeHttpCalls(options_, *grpc_, guard_);
    if (!calls.ok()) return calls.status();
    http_calls_ = std::move(*calls);
  }
  MutexLock lock(mutex_);
  health_ = grpc_.get();
  rpc::SetServing(*health_, serving_);
  return Ok();
}

void Server::TellNode(v1::GetStatusReply* status) const {
  status->set_version(std::string(Version()));
  status->set_node(std::to_string(options_.node_id));
  status->set_api_address(ApiAddress(options_));
  status->set_uptime_ms(LongMilliseconds(clock_.Now() - started_));
  status->mutable_log()->set_engine(options_.engine);
  if (const auto active = guard_.active()) status->set_policy_mode(active->policy.Mode());
  status->set_readable_record_set(ReadableRecordSet(options_));
  if (const auto* etcd = etcd_log_.load()) Fill(etcd->health(), status->mutable_log());
  const std::chrono::milliseconds now = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  status->set_clock_ms(static_cast<uint64_t>(now.count()));
  // A new snapshot is written beside the old one, and then old log is dropped.
  const auto log =
      static_cast<int64_t>(options_.snapshot_log_bytes + options_.segment_bytes) * drivers_.count();
  const int64_t needed = log + snapshot_bytes_.value();
  checkup::SelfFacts facts{
      .data_dir = options_.data_dir,
      .disk_free_bytes = process_.disk_free_bytes(),
      .disk_bytes = process_.disk_bytes(),
      .disk_needed_bytes = needed,
      .without_room = "the log may need " + std::to_string(needed / 1'000'000) +
                      " MB more, and commits are refused when the disk is full",
      .now = std::chrono::duration_cast<std::chrono::seconds>(now).count(),
      .callers = guard_.connections().Certificates()};
  process_.certificate_ends().ForEach(
      [&](const std::string& option, int64_t end) { facts.certificate_ends[option] = end; });
  for (const checkup::Check& check : CheckSelf(facts)) link::Fill(check, status->add_checks());
}

void Server::OnServing(bool serving) {
  MutexLock lock(mutex_);
  serving_ = serving;
  changed_.NotifyAll();
  if (health_ != nullptr) rpc::SetServing(*health_, serving || serving_further_ > 0);
}

void Server::OnFurtherServing(bool serving) {
  MutexLock lock(mutex_);
  serving_further_ += serving ? 1 : -1;
  if (health_ != nullptr) rpc::SetServing(*health_, serving_ || serving_further_ > 0);
}

Server::~Server() {
  reach_.reset();
  versions_.reset();
  sampler_.reset();
  pages_.reset();
  {
    MutexLock lock(mutex_);
    if (health_ != nullptr) rpc::SetServing(*health_, false);
    health_ = nullptr;
  }
  driver_.Stop();
  if (driver_thread_.joinable()) driver_thread_.join();
  if (further_) further_->Stop();
  services_.CloseStreams();
  if (http_calls_) http_calls_->RefuseCalls();
  port_.reset();
  if (direct_) direct_->Stop({grpc::UNAVAILABLE, "this coordinator is stopping: retry"});
  if (grpc_) grpc_->Shutdown(std::chrono::system_clock::now() + kGrace);
  http_calls_.reset();  // Its calls ended with the gRPC server.
}

}  // namespace assent::coordinator
