#include "participant-agent/server/links/link_stream.h"

#include <grpc/grpc_security_constants.h>

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "base/tls/certificate_ends.h"
#include "link/wire.h"

namespace assent::agent {
namespace {

// Splits a message into pieces that every coordinator accepts. An oversized message would close the
// link and be resent after each hello, indefinitely.
class Pieces {
 public:
  explicit Pieces(std::deque<v1::AgentMessage>* pieces) : pieces_(*pieces) {}

  void Add(v1::AgentMessage message) {
    if (message.ByteSizeLong() <= kBytesMax) {
      pieces_.push_back(std::move(message));
      return;
    }
    bytes_ = kBytesMax + 1;  // Full: there is none yet.
    Move(message.mutable_registers(), &v1::AgentMessage::add_registers);
    Move(message.mutable_votes(), &v1::AgentMessage::add_votes);
    Move(message.mutable_finished(), &v1::AgentMessage::add_finished);
    Move(message.mutable_inquiries(), &v1::AgentMessage::add_inquiries);
    Move(message.mutable_lost(), &v1::AgentMessage::add_lost);
    Move(message.mutable_voter_answers(), &v1::AgentMessage::add_voter_answers);
    Move(message.mutable_inspected(), &v1::AgentMessage::add_inspected);
    Move(message.mutable_examined(), &v1::AgentMessage::add_examined);
    Move(message.mutable_queried(), &v1::AgentMessage::add_queried);
    Move(message.mutable_lock_waits(), &v1::AgentMessage::add_lock_waits);
    Move(message.mutable_troubles(), &v1::AgentMessage::add_troubles);
    Move(message.mutable_claims(), &v1::AgentMessage::add_claims);
    Move(message.mutable_owner_questions(), &v1::AgentMessage::add_owner_questions);
    Move(message.mutable_batch_parts(), &v1::AgentMessage::add_batch_parts);
    Move(message.mutable_histories(), &v1::AgentMessage::add_histories);
    if (message.has_access())
      pieces_.emplace_back().mutable_access()->Swap(message.mutable_access());
  }

 private:
  static constexpr size_t kBytesMax = 256 << 10;

  template <typename Item, typename Add>
  void Move(google::protobuf::RepeatedPtrField<Item>* items, Add add) {
    for (Item& item : *items) {
      const size_t bytes = item.ByteSizeLong();
      if (bytes_ + bytes > kBytesMax) {
        pieces_.emplace_back();
        bytes_ = 0;
      }
      bytes_ += bytes;
      *(pieces_.back().*add)() = std::move(item);
    }
  }

  std::deque<v1::AgentMessage>& pieces_;
  size_t bytes_ = 0;
};

bool TellsCommitted([[maybe_unused]] const v1::AgentMessage& message) {
  return std::any_of(message.finished().begin(), message.finished().end(),
                     [](const auto& f) { return f.state() == v1::BRANCH_STATE_COMMITTED; });
}

}  // namespace

bool LinkStream::Hear(v1::CoordinatorMessage& message) {
  if (!welcomed_ && !message.has_welcome()) return false;
  heard_.store(std::chrono::steady_clock::now(), std::memory_order_relaxed);
  if (!welcomed_) Open();  // Also notes the certificate.
  if (IsRevoked()) return false;
  if (!std::exchange(welcomed_, true)) {
    owner_.driver.Post(
        LinkWelcomed{.from = owner_.link, .welcome = link::FromProto(message.welcome())});
    message.clear_welcome();
  }
  owner_.metrics.Received(message);
  link::ReadOutput read = link::FromProto(message);
  for (const std::string& problem : read.problems) {
    LogWarning("coordinator_message_unreadable",
               {{"coordinator", owner_.link->target()}, {"problem", problem}});
  }
  if (!read.output.empty()) {
    owner_.driver.Post(LinkMessage{.from = owner_.link, .said = std::move(read.output)});
  }
  return true;
}

// The role is not checked: an agent that was down may know none of the current nodes. The
// certificate has been verified for the node's host.
bool LinkStream::IsRevoked() {
  const uint64_t version = owner_.guard == nullptr ? 0 : owner_.guard->version();
  if (version == checked_version_) return false;
  if (owner_.guard->Revokes(*node_))
    return !owner_.guard->For(node_, access::RuleOf("Coordinate")).CheckRole().ok();
  checked_version_ = version;
  return false;
}

void LinkStream::HeardAll() {
  if (welcomed_) owner_.driver.Post(LinkDown{.from = owner_.link});
}

void LinkStream::NoteCertificate(const grpc::ClientContext& context) {
  const auto peer = context.auth_context();
  if (peer == nullptr) return;
  const auto shown = peer->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (shown.empty()) return;
  const std::string pem(shown.front().data(), shown.front().size());
  node_ = access::OfPem(pem);
  certificate_end_.store(tls::FirstEnd(pem).value_or(0), std::memory_order_relaxed);
}

void LinkStream::Cut(v1::AgentMessage message, std::deque<v1::AgentMessage>* pieces) {
  Pieces(pieces).Add(std::move(message));
}

void LinkStream::BeforeSending(v1::AgentMessage& message) {
  message.set_heartbeat(true);
  if (message.registers_size() > 0) ASSENT_FAILPOINT("agent.register.before_send");
  if (message.votes_size() > 0) ASSENT_FAILPOINT("agent.vote.before_send");
  if (message.voter_answers_size() > 0) ASSENT_FAILPOINT("agent.accept.before_send");
  if (TellsCommitted(message)) ASSENT_FAILPOINT("agent.done.before_send");
}

void LinkStream::AfterSending(const v1::AgentMessage& message) const {
  owner_.metrics.Sent(message);
  if (message.votes_size() > 0) ASSENT_FAILPOINT("agent.vote.after_send");
  if (message.voter_answers_size() > 0) ASSENT_FAILPOINT("agent.accept.after_send");
  if (TellsCommitted(message)) ASSENT_FAILPOINT("agent.done.after_send");
}

}  // namespace assent::agent
