#include "link/batch_wire.h"

#include "link/wire.h"

namespace assent::link {

void Fill(const BatchPart& from, v1::BatchPart* to) {
  to->set_gtrid(ToString(from.gtrid));
  if (from.gid) to->set_gid(ToString(*from.gid));
  to->set_agent_incarnation(from.holder);
  to->set_remaining_ms(Milliseconds(from.remaining));
  to->set_read_only(from.read_only);
  to->set_statements(from.statements);
  to->set_result_bytes_max(from.result_bytes_max);
  to->set_client(from.client);
  to->mutable_identities()->Assign(from.identities.begin(), from.identities.end());
  to->set_serial(from.serial);
  to->set_token(from.token);
}

void Fill(const BatchPartDone& from, v1::BatchPartDone* to) {
  to->set_gtrid(ToString(from.gtrid));
  to->set_results(from.results);
  to->set_unexpected(from.unexpected);
  if (from.failed_statement) to->set_failed_statement(*from.failed_statement);
  if (!from.refusal.status.ok()) {
    v1::CallError* error = to->mutable_error();
    error->set_code(static_cast<uint32_t>(from.refusal.status.code()));
    error->set_message(from.refusal.status.message());
    error->mutable_detail()->set_reason(static_cast<v1::Reason>(from.refusal.reason));
    error->mutable_detail()->set_retry_delay_ms(from.refusal.retry_delay_ms);
  }
  if (from.failure) {
    v1::BranchRefusal* refusal = to->mutable_verdict()->mutable_refusal();
    refusal->set_cause(static_cast<v1::BranchCause>(from.failure->cause));
    refusal->set_database_code(from.failure->code);
    refusal->set_message(from.failure->message);
  } else if (from.ticket) {
    v1::Ticket* ticket = to->mutable_verdict()->mutable_ticket();
    ticket->set_gid(ToString(from.ticket->gid));
    ticket->set_agent_incarnation(from.ticket->agent_incarnation);
    ticket->set_evidence(from.ticket->evidence);
    ticket->set_read_only(from.ticket->read_only);
  }
}

void ReadBatchParts(const v1::CoordinatorMessage& from, AgentOutput* to) {
  for (const v1::BatchPart& one : from.batch_parts()) {
    Result<Gtrid> gtrid = ParseGtrid(one.gtrid());
    Result<Gid> gid = ParseGid(one.gid());
    if (!gtrid.ok() || (!gid.ok() && !one.gid().empty())) continue;
    to->batch_parts.push_back({.gtrid = *std::move(gtrid),
                               .gid = gid.ok() ? std::optional(*std::move(gid)) : std::nullopt,
                               .holder = one.agent_incarnation(),
                               .remaining = std::chrono::milliseconds(one.remaining_ms()),
                               .statements = one.statements(),
                               .read_only = one.read_only(),
                               .result_bytes_max = one.result_bytes_max(),
                               .client = one.client(),
                               .identities = {one.identities().begin(), one.identities().end()},
                               .serial = one.serial(),
                               .token = one.token()});
  }
}

void ReadBatchParts(const v1::AgentMessage& from, AgentInput* to) {
  for (const v1::BatchPartDone& one : from.batch_parts()) {
    Result<Gtrid> gtrid = ParseGtrid(one.gtrid());
    if (!gtrid.ok()) continue;
    const v1::CallError& error = one.error();
    const auto code =
        static_cast<Code>(std::min(error.code(), static_cast<uint32_t>(Code::kUnauthenticated)));
    const v1::Reason reason = v1::Reason_IsValid(error.detail().reason()) ? error.detail().reason()
                                                                          : v1::REASON_UNSPECIFIED;
    BatchPartDone done{.gtrid = *std::move(gtrid),
                       .refusal = {{code, error.message()},
                                   static_cast<Reason>(reason),
                                   error.detail().retry_delay_ms()},
                       .unexpected = one.unexpected(),
                       .results = one.results()};
    if (one.has_failed_statement()) done.failed_statement = one.failed_statement();
    if (one.verdict().has_refusal()) {
      const v1::BranchRefusal& refusal = one.verdict().refusal();
      done.failure = {static_cast<Cause>(refusal.cause()), refusal.database_code(),
                      refusal.message()};
    }
    const v1::Ticket& ticket = one.verdict().ticket();
    if (Result<Gid> gid = ParseGid(ticket.gid());
        gid.ok() && ticket.evidence().size() <= kEvidenceBytesMax) {
      done.ticket = {*std::move(gid), ticket.agent_incarnation(), ticket.evidence(),
                     ticket.read_only()};
    }
    to->batch_parts.push_back(std::move(done));
  }
}

}  // namespace assent::link
