#include "link/outbox_wire.h"

#include <utility>

namespace assent::link {

void Fill(const SealAnswer& from, v1::SealAnswer* to) {
  to->set_resource(from.resource);
  if (from.unready) to->set_unready(*from.unready);
  for (const SealedTransaction& transaction : from.transactions) {
    v1::SealedTransaction* one = to->add_transactions();
    one->set_gtrid(ToString(transaction.gtrid));
    one->set_state(static_cast<v1::SealedTransaction::State>(transaction.state));
  }
}

void Fill(const OutboxCommand& from, v1::OutboxCommand* to) {
  to->set_request_id(from.request);
  to->set_resource(from.resource);
  to->set_list(from.list);
  to->set_manage(from.manage);
}

void AddOutbox(const AgentInput& from, v1::AgentMessage* to) {
  for (const SealQuestion& question : from.seal_questions) {
    v1::SealQuestion* one = to->add_seal_questions();
    one->set_resource(question.resource);
    for (const Gtrid& gtrid : question.gtrids) one->add_gtrids(ToString(gtrid));
  }
  for (const OutboxCommandDone& done : from.outbox_commands) {
    v1::OutboxCommandDone* one = to->add_outbox_commands();
    one->set_request_id(done.request);
    one->set_code(static_cast<uint32_t>(done.status.code()));
    one->set_message(done.status.message());
    one->set_reply(done.reply);
  }
}

// A malformed gtrid gets no answer, so its messages stay held.
void ReadOutbox(const v1::AgentMessage& from, AgentInput* to) {
  for (const v1::SealQuestion& one : from.seal_questions()) {
    SealQuestion question{.resource = one.resource()};
    for (const std::string& text : one.gtrids()) {
      if (Result<Gtrid> gtrid = ParseGtrid(text); gtrid.ok()) question.gtrids.push_back(*gtrid);
    }
    to->seal_questions.push_back(std::move(question));
  }
  for (const v1::OutboxCommandDone& one : from.outbox_commands()) {
    to->outbox_commands.push_back({.request = one.request_id(),
                                   .status = {static_cast<Code>(one.code()), one.message()},
                                   .reply = one.reply()});
  }
}

void ReadOutbox(const v1::CoordinatorMessage& from, AgentOutput* to) {
  for (const v1::SealAnswer& one : from.seal_answers()) {
    SealAnswer answer{.resource = one.resource()};
    if (one.has_unready()) answer.unready = one.unready();
    for (const v1::SealedTransaction& transaction : one.transactions()) {
      const Result<Gtrid> gtrid = ParseGtrid(transaction.gtrid());
      if (!gtrid.ok() || !v1::SealedTransaction::State_IsValid(transaction.state())) continue;
      answer.transactions.push_back({*gtrid, static_cast<SealState>(transaction.state())});
    }
    to->seal_answers.push_back(std::move(answer));
  }
  for (const v1::OutboxCommand& one : from.outbox_commands()) {
    to->outbox_commands.push_back({one.request_id(), one.resource(), one.list(), one.manage()});
  }
  to->probes.assign(from.probes().begin(), from.probes().end());
}

}  // namespace assent::link
