#include "participant-agent/server/server.h"

#include <pthread.h>

#include <utility>

#include "base/http/health.h"
#include "base/log/log.h"
#include "base/metrics/page.h"
#include "base/rpc/listener.h"
#include "base/rpc/renewed_credentials.h"
#include "base/rpc/services.h"
#include "base/tls/certificate_ends.h"
#include "base/types/self_check.h"
#include "participant-agent/server/api/batch_parts.h"
#include "participant-agent/server/api/direct_branches.h"
#include "participant-agent/server/api/http_calls.h"
#include "participant-agent/server/database/database_threads.h"
#include "participant-agent/server/database/login_gate.h"
#include "participant-agent/server/database/measured_manager.h"

namespace assent::agent {
namespace {

// Each session has a mostly idle thread. The default 8 MiB stack would count towards the process's
// memory limits even though it is unused.
constexpr size_t kStackBytes = 2 << 20;

void KeepStacksSmall() {
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) != 0) return;
  if (::pthread_attr_setstacksize(&attributes, kStackBytes) == 0) {
    (void)::pthread_setattr_default_np(&attributes);
  }
  ::pthread_attr_destroy(&attributes);
}

}  // namespace

Server::Server(const Options& options, std::unique_ptr<Journal> journal,
               std::unique_ptr<Outboxes> outboxes, ManagerFactory factory)
    : options_(WithServiceResources(options)),
      journal_(std::move(journal)),
      outboxes_(std::move(outboxes)),
      process_(
          options.data_dir, options.tls.empty()
                                ? metrics::Process::CertificateEnds{}
                                : [files = options.tls] { return tls::CertificateEnds(files); }) {
  auto reach = [this, factory = std::move(factory)](const ResourceOptions& resource,
                                                    const std::string& cluster,
                                                    ResourceMetrics& metrics) {
    return std::make_unique<DatabaseThreads>(
        options_, resource.name,
        Gated(Measured(outboxes_->Extend(resource, factory(resource, cluster)), metrics)), inbox_,
        result_memory_,
        [this, resource](adapters::ResourceManager& manager, std::function<void()> probe_soon) {
          return outboxes_->Start(resource, manager, inbox_, std::move(probe_soon));
        });
  };
  driver_ = std::make_unique<Driver>(options_, *journal_, clock_, std::move(reach), inbox_);
  driver_->GuardWith(guard_);
  driver_->CloseDatabasesWith([this](const std::string& name, std::unique_ptr<Database> database) {
    removed_databases_.Dispose(std::move(database), [this, name] {
      outboxes_->Closed(name);
      inbox_.PostAndWake(ResourceClosed{name});
    });
  });
  driver_->RunBatchesWith(
      [this, on = RunsBatches(options)](const link::BatchPart& part, const auto& done) {
        // A part without statements only opens a snapshot.
        if (on || part.statements.empty()) RunBatchPart({inbox_, guard_}, part, done);
      });
}

Result<std::unique_ptr<Server>> Server::Start(const Options& options, ManagerFactory factory,
                                              FileCalls& disk) {
  KeepStacksSmall();
  auto server_credentials = rpc::ServerCredentials(options.tls);
  if (!server_credentials.ok()) return server_credentials.status();
  auto channel_credentials = rpc::RenewedChannelCredentials::Make(options.tls.ForDialing());
  if (!channel_credentials.ok()) return channel_credentials.status();
  auto outboxes = Outboxes::Open(options);
  if (!outboxes.ok()) return outboxes.status();
  auto journal = Journal::Open(options.data_dir, options.agent_id, disk);
  if (!journal.ok()) return journal.status();

  std::unique_ptr<Server> server(
      new Server(options, *std::move(journal), *std::move(outboxes), std::move(factory)));
  if (Status policy = server->guard_.Open(options.data_dir); !policy.ok()) return policy;
  if (Status listening = server->Listen(*server_credentials); !listening.ok()) return listening;
  if (!http::IsOff(options.api_listen)) {
    auto calls = ServeHttpCalls(options, *server->grpc_, server->guard_);
    if (!calls.ok()) return calls.status();
    server->http_calls_ = *std::move(calls);
  }

  if (Status voters = server->ListenForVoters(*server_credentials); !voters.ok()) return voters;
  LinkSecurity security{*channel_credentials, options.tls_server_name, nullptr, &server->guard_};
  if (!options.tls.ForDialing().empty()) {
    auto context =
        tls::RenewedContext::Make(options.tls, tls::Side::kClient, &net::PrepareTlsContext);
    if (!context.ok()) return context.status();
    security.direct = *std::move(context);
  }
  server->links_ = std::make_unique<Links>(security, options.link_silence_max, server->inbox_);
  server->driver_->DialWith(*server->links_);
  server->voter_links_ = std::make_unique<VoterLinks>(security, server->inbox_);
  server->driver_->AskVotersWith(*server->voter_links_);
  if (Status pages = server->OpenPages(); !pages.ok()) return pages;
  server->sampler_ =
      std::make_unique<metrics::Sampler>([process = &server->process_] { process->Look(); });
  server->driver_->CheckSelfWith([own = server.get()] { return own->LookAtSelf(); });
  server->driver_thread_ = std::thread([driver = server->driver_.get()] { driver->Run(); });
  return server;
}

void Server::Reload(const Options& options) {
  const Receivers::Changes changes = outboxes_->Reload(options);
  inbox_.PostAndWake(ResourcesConfigured{WithServiceResources(options).resources});
  for (const std::string& name : changes.resources) inbox_.PostAndWake(DestinationsChanged{name});
}

Status Server::Listen(std::shared_ptr<grpc::ServerCredentials> credentials) {
  rpc::EnableHealthAndReflection();
  grpc::ServerBuilder builder;
  builder.SetMaxReceiveMessageSize(static_cast<int>(kRequestBytesMax));
  builder.RegisterService(checked_.Wrap<v1::BranchService>(service_));
  const bool local = options_.listen.starts_with(net::kUnixScheme);
  direct::ServerOptions direct{.tls = local ? tls::TlsFiles{} : options_.tls,
                               .payload_bytes_max = kRequestBytesMax,
                               .purposes = {},
                               .guard = &guard_};
  if (options_.direct_connections) {
    direct.purposes = {{v1::DIRECT_PURPOSE_BRANCHES, DirectBranches({inbox_, guard_})}};
  }
  auto direct_server = direct::Server::Start(std::move(direct));
  if (!direct_server.ok()) return direct_server.status();
  direct_ = *std::move(direct_server);
  builder.RegisterService(checked_.Wrap<v1::DirectService>(*direct_));
  auto port = rpc::Port::Open({.option = "listen",
                               .address = options_.listen,
                               .credentials = std::move(credentials),
                               .has_tls = !options_.tls.empty(),
                               .also_plaintext = !options_.tls.required(),
                               .connections = &guard_.connections()},
                              builder);
  if (!port.ok()) return port.status();
  port_ = *std::move(port);
  options_.advertise = AdvertisedAddress(options_, port_->number());
  auto started = rpc::StartServer(builder, options_.bare_error_details);
  if (!started.ok()) return started.status();
  grpc_ = *std::move(started);
  port_->Start(*grpc_, direct_->AtPort());
  return Ok();
}

Status Server::ListenForVoters(std::shared_ptr<grpc::ServerCredentials> credentials) {
  if (options_.voter_listen.empty()) return Ok();
  grpc::ServerBuilder builder;
  builder.RegisterService(checked_.Wrap<v1::VoterService>(voter_service_));
  auto port = rpc::Port::Open({.option = "voter_listen",
                               .address = options_.voter_listen,
                               .credentials = std::move(credentials),
                               .has_tls = !options_.tls.empty(),
                               .also_plaintext = !options_.tls.required(),
                               .connections = &guard_.connections()},
                              builder);
  if (!port.ok()) return port.status();
  voter_port_ = *std::move(port);
  auto voters = rpc::StartServer(builder, /*bare_error_details=*/false);
  if (!voters.ok()) return voters.status();
  voters_ = *std::move(voters);
  voter_port_->Start(*voters_, {});
  return Ok();
}

Status Server::OpenPages() {
  if (http::IsOff(options_.http_listen)) return Ok();
  auto health = [this] { return http::HealthReply(driver_->metrics().WhyNotServing()); };
  auto ready = [this] { return http::HealthReply(driver_->metrics().WhyNotReady()); };
  auto scrape = [this]() -> http::Reply {
    metrics::Page page;
    driver_->metrics().Expose(page);
    page.Gauges("assent_queue_depth", "Items waiting in an internal queue.")
        .Series({{"queue", "driver"}}, static_cast<double>(inbox_.size()));
    std::vector<const rpc::LinkMetrics*> links;
    for (const Link* link : links_->All()) links.push_back(&link->metrics());
    rpc::LinkMetrics::Expose(rpc::LinkMetrics::End::kAgent, links, page);
    direct::Server::Expose(direct_.get(), page);
    outboxes_->Expose(page);
    process_.Expose(page);
    guard_.Expose(page);
    return {.content_type = metrics::kTextFormat, .body = page.Text()};
  };
  auto pages =
      http::Server::Start({.option = "http_listen",
                           .address = options_.http_listen,
                           .tls = options_.tls,
                           .idle_timeout = options_.http_idle_timeout,
                           .guard = &guard_},
                          {{"/healthz", health}, {"/readyz", ready}, {"/metrics", scrape}});
  if (!pages.ok()) return pages.status();
  pages_ = std::move(*pages);
  return Ok();
}

std::vector<checkup::Check> Server::LookAtSelf() const {
  checkup::SelfFacts facts{.data_dir = options_.data_dir,
                           .disk_free_bytes = process_.disk_free_bytes(),
                           .disk_bytes = process_.disk_bytes(),
                           .without_room = "the agent refuses new branches when the disk is full",
                           .now = std::chrono::duration_cast<std::chrono::seconds>(
                                      std::chrono::system_clock::now().time_since_epoch())
                                      .count()};
  process_.certificate_ends().ForEach(
      [&](const std::string& option, int64_t end) { facts.certificate_ends[option] = end; });
  std::vector<checkup::Check> checks = CheckSelf(facts);
  checkup::SelfFacts shown{.now = facts.now};
  for (Link* link : links_->All()) {
    if (const int64_t end = link->CertificateEnd(); end != 0) {
      shown.certificate_ends["coordinator " + link->target()] = end;
    }
  }
  // A link outlives the renewal of the certificate that it was made with.
  for (checkup::Check& check : CheckSelf(shown)) {
    if (check.level == checkup::Level::kProblem) {
      check.level = checkup::Level::kAdvice;
      check.remedy = "unless it was renewed since this agent connected, " + check.remedy;
    }
    checks.push_back(std::move(check));
  }
  return checks;
}

Server::~Server() {
  pages_.reset();
  if (grpc_ != nullptr) rpc::SetServing(*grpc_, false);
  inbox_.Close();
  if (driver_thread_.joinable()) driver_thread_.join();
  if (links_ != nullptr) {
    for (Link* link : links_->All()) link->Stop();
    links_.reset();
  }
  voter_links_.reset();
  if (http_calls_) http_calls_->RefuseCalls();
  port_.reset();
  voter_port_.reset();
  if (direct_) direct_->Stop({grpc::UNAVAILABLE, "this agent is stopping: retry"});
  for (grpc::Server* listening : {grpc_.get(), voters_.get()}) {
    if (listening == nullptr) continue;
    listening->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
    listening->Wait();
  }
  http_calls_.reset();  // All of its calls have ended with gRPC's.
}

}  // namespace assent::agent
