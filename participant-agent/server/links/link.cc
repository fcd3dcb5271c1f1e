#include "participant-agent/server/links/link.h"

#include <grpcpp/create_channel.h>

#include <algorithm>
#include <utility>

#include "base/log/log.h"
#include "base/rpc/connect_hint.h"
#include "base/rpc/dial.h"
#include "base/rpc/status.h"
#include "link/wire.h"
#include "participant-agent/server/links/direct_link_stream.h"
#include "participant-agent/server/links/grpc_link_stream.h"

namespace assent::agent {
namespace {

constexpr auto kDialAgainMax = std::chrono::milliseconds(800);
constexpr auto kDialAgainRefused = std::chrono::seconds(5);

std::shared_ptr<grpc::Channel> MakeChannel(
    const std::string& target, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    const std::string& server_name) {
  grpc::ChannelArguments arguments = rpc::DialArguments(target);
  // Use a dedicated connection: channels to the same target would otherwise share one.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetMaxReceiveMessageSize(64 << 20);
  if (!server_name.empty()) arguments.SetSslTargetNameOverride(server_name);
  return grpc::CreateCustomChannel(target, credentials, arguments);
}

}  // namespace

Link::Link(std::string target, const LinkSecurity& security, EventInbox& driver,
           Duration silence_max)
    : target_(std::move(target)),
      driver_(driver),
      security_(security),
      silence_max_(silence_max),
      thread_([this] { Run(); }) {}

Link::~Link() {
  Stop();
  thread_.join();
}

void Link::Stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  if (dial_ != nullptr) dial_->Cancel();
  if (stream_ != nullptr) stream_->Cancel();
  changed_.NotifyAll();
}

void Link::SetHello(const link::AgentHello& hello) {
  MutexLock lock(mutex_);
  hello_ = link::ToProto(hello);
  ++hello_version_;
  refused_ = false;
  if (stream_ != nullptr) stream_->Cancel();
  changed_.NotifyAll();
}

void Link::Refuse() {
  MutexLock lock(mutex_);
  refused_ = true;
  if (stream_ != nullptr) stream_->Cancel();
}

void Link::Send(link::AgentInput said) {
  std::shared_ptr<LinkStream> stream;
  {
    MutexLock lock(mutex_);
    stream = stream_;
  }
  if (stream != nullptr) stream->Send(said);
}

void Link::CheckSilence(MonotonicTime now) {
  MutexLock lock(mutex_);
  if (stream_ == nullptr || now - stream_->LastHeard() < silence_max_) return;
  if (!std::exchange(silent_, true)) LogWarning("link_silent", {{"coordinator", target_}});
  stream_->Cancel();
}

bool Link::WaitForHello() {
  MutexLock lock(mutex_);
  while (!stopping_ && hello_version_ == 0) changed_.Wait(mutex_);
  return !stopping_;
}

void Link::BackOff(bool long_wait) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  MutexLock lock(mutex_);
  const MonotonicTime until =
      now + (long_wait || refused_ ? Duration(kDialAgainRefused) : dial_again_);
  while (!stopping_ && hello_version_ == said_version_ && changed_.WaitUntil(mutex_, until)) {
  }
  refused_ = false;
}

void Link::Run() {
  while (WaitForHello()) {
    const grpc::Status status = Converse();
    const bool refused = status.error_code() == grpc::StatusCode::FAILED_PRECONDITION ||
                         status.error_code() == grpc::StatusCode::ALREADY_EXISTS ||
                         status.error_code() == grpc::StatusCode::INVALID_ARGUMENT ||
                         status.error_code() == grpc::StatusCode::UNIMPLEMENTED;
    if (!status.ok() && status.error_code() != grpc::StatusCode::CANCELLED &&
        status.error_message() != complained_) {
      complained_ = status.error_message();
      Log(refused ? LogLevel::kError : LogLevel::kWarning, refused ? "link_refused" : "link_lost",
          {{"coordinator", target_},
           {"error", rpc::FromGrpc(status).ToString() + rpc::ConnectHint(status.error_message())}});
    }
    BackOff(refused);
  }
}

void Link::TakeCredentials() {
  auto current = security_.credentials->Current();
  if (current == credentials_ && channel_ != nullptr) return;
  credentials_ = std::move(current);
  channel_ = MakeChannel(target_, credentials_, security_.server_name);
  stub_ = v1::AgentLink::NewStub(channel_);
}

Result<std::shared_ptr<direct::Connection>> Link::DialDirectly(direct::Dial& dial) {
  const std::shared_ptr<direct::Connection> none;
  {
    MutexLock lock(mutex_);
    if (stopping_ || !direct_tries_.IsDue(std::chrono::steady_clock::now())) return none;
    dial_ = &dial;
  }
  direct::Target target{.endpoint = target_,
                        .tls = security_.direct == nullptr ? nullptr : security_.direct->Current(),
                        .server_name = security_.server_name,
                        .request = {}};
  target.request.set_purpose(v1::DIRECT_PURPOSE_LINK);
  auto connection = dial.Run(channel_, target);
  {
    MutexLock lock(mutex_);
    dial_ = nullptr;
    if (stopping_) return none;
    said_version_ = hello_version_;
  }
  if (connection.ok()) {
    direct_tries_.Succeeded();
    return connection;
  }
  if (dial.offer_status().ok()) {
    LogInfo("link_not_direct", {{"coordinator", target_},
                                {"error", connection.status().message()},
                                {"hint", "the link uses gRPC; this is expected behind a proxy"}});
    direct_tries_.Failed(std::chrono::steady_clock::now());
    return none;
  }
  // A peer that rejected the offer, such as a proxy, may still accept the stream.
  if (channel_->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY) return none;
  return rpc::FromGrpc(dial.offer_status());
}

grpc::Status Link::Converse() {
  TakeCredentials();
  auto dial = std::make_unique<direct::Dial>();
  auto connection = DialDirectly(*dial);
  if (!connection.ok()) return rpc::ToGrpc(connection.status());
  const bool direct = *connection != nullptr;
  const LinkStream::Owner owner{
      .link = this, .driver = driver_, .metrics = metrics_, .guard = security_.guard};
  std::shared_ptr<LinkStream> stream;
  {
    MutexLock lock(mutex_);
    if (stopping_) return grpc::Status(grpc::StatusCode::CANCELLED, "stopping");
    said_version_ = hello_version_;
    stream = stream_ = !direct ? GrpcLinkStream::Start(*stub_, hello_, owner)
                               : std::make_shared<DirectLinkStream>(*std::move(connection),
                                                                    dial->context(), hello_, owner);
  }
  dial.reset();
  if (direct) {
    // The failure of an unused connection would go unnoticed, so the next attempt opens its own.
    stub_ = nullptr;
    channel_ = nullptr;
  }
  // From here on a newer hello cancels the stream.
  std::optional<grpc::Status> end;
  while (!end.has_value()) end = stream->WaitEnd(stream->KeepAlive(kHeartbeat));
  if (stream->welcomed()) complained_.clear();
  // gRPC backs off only while it cannot connect, and a proxy always accepts the connection.
  const bool connected =
      direct || channel_->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY;
  const bool in_vain = connected && !stream->welcomed();
  dial_again_ = in_vain ? std::min<Duration>(2 * dial_again_, kDialAgainMax) : kDialAgainMin;
  MutexLock lock(mutex_);
  stream_ = nullptr;
  if (std::exchange(silent_, false)) {
    // The connection itself may be dead, and TCP takes minutes to notice that.
    stub_ = nullptr;
    channel_ = nullptr;
  }
  return *end;
}

}  // namespace assent::agent
