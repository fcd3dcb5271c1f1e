#include "coordinator/server/cluster/handover.h"

#include <string>
#include <utility>

#include "base/log/log.h"

namespace assent::coordinator {

void Handover::Ask(TransferCall& call) {
  if (!node_.leader()) {
    call.reply(node_.NotLeading());
    return;
  }
  if (transfer_ && transfer_->spares_live && !transfer_->asked && !call.spares_live) {
    // The earlier transfer can wait, whereas this one may precede a shutdown.
    Answered(Unavailable("superseded by another leadership transfer"));
  }
  if (transfer_) {
    if (transfer_->to != call.to && call.to != 0) {
      call.reply(Refusal{
          FailedPrecondition("a leadership transfer to " +
                             (transfer_->to == 0 ? std::string("another node")
                                                 : "node " + std::to_string(transfer_->to)) +
                             " is already in progress: wait for it")});
      return;
    }
    transfer_->replies.push_back(std::move(call.reply));
    return;
  }
  LogInfo("transfer_begins", {{"to", call.to}, {"live", live_.all().size()}});
  transfer_.emplace(Transfer{.to = call.to,
                             .spares_live = call.spares_live,
                             .drain_timer = node_.timers().Add(
                                 node_.now() + call.drain, [this] { GoOn(/*in_time=*/false); })});
  transfer_->replies.push_back(std::move(call.reply));
}

void Handover::GoOn(bool in_time) {
  if (!transfer_ || transfer_->asked || (in_time && !live_.all().empty())) return;
  if (transfer_->spares_live && !live_.all().empty()) {
    return Answered(Unavailable("live transactions would be aborted"));
  }
  node_.timers().Cancel(transfer_->drain_timer);
  transfer_->asked = true;
  node_.log().TransferLeadership(
      transfer_->to, [this](Status status) { node_.Post([this, status] { Answered(status); }); });
}

void Handover::Answered(const Status& status) {
  if (!transfer_) return;
  if (status.ok()) {
    LogInfo("transfer_done", {{"to", transfer_->to}});
  } else {
    LogWarning("transfer_failed", {{"to", transfer_->to}, {"reason", status.message()}});
  }
  node_.timers().Cancel(transfer_->drain_timer);
  for (auto& reply : transfer_->replies) {
    if (status.ok()) {
      reply(MembershipAnswer{});
    } else {
      reply(Refusal{status});
    }
  }
  transfer_.reset();
}

void Handover::OnLeadershipLost() {
  if (!transfer_ || transfer_->asked) return;  // The log answers.
  Answered(
      Unavailable("this coordinator lost leadership before the transfer: assentctl member list "
                  "shows the leader"));
}

}  // namespace assent::coordinator
