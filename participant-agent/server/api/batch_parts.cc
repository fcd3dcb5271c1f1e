#include "participant-agent/server/api/batch_parts.h"

#include <algorithm>

#include "assent/v1/batch_service.pb.h"
#include "link/wire.h"
#include "participant-agent/server/state/refusals.h"
#include "participant-agent/server/state/results.h"

namespace assent::agent {

namespace {

using ExpectedRows = std::vector<std::optional<uint64_t>>;

v1::OpenRequest OpenOf(const link::BatchPart& part, v1::BatchRequest& batch,
                       ExpectedRows* expected) {
  v1::OpenRequest open;
  open.set_gtrid(ToString(part.gtrid));
  open.set_resource(part.gid ? part.gid->bqual.resource : batch.statements(0).resource());
  open.set_open_id("batch." + open.resource());
  if (part.gid) open.set_gid(ToString(*part.gid));
  open.set_agent_incarnation(part.holder);
  open.set_remaining_ms(
      std::clamp<uint32_t>(link::Milliseconds(part.remaining), 1, kRemainingMsMax));
  open.set_isolation(batch.isolation());
  open.set_read_only(part.read_only);
  open.set_prepare(!batch.statements().empty());
  open.set_token(part.token);
  for (v1::BatchStatement& from : *batch.mutable_statements()) {
    v1::Statement* statement = open.add_statements();
    statement->set_sql(std::move(*from.mutable_sql()));
    statement->mutable_parameters()->Swap(from.mutable_parameters());
    expected->push_back(from.has_expect() ? std::optional(from.expect()) : std::nullopt);
  }
  return open;
}

// A database may quote a whole parameter in its error, and the link limits the size of a message.
link::BranchFailure ShortFailure(Cause cause, const std::string& code, const std::string& message) {
  size_t end = std::min<size_t>(message.size(), 4'096);
  while (end > 0 && (message[end] & 0xC0) == 0x80) --end;
  return {cause, code, message.substr(0, end)};
}

void ReadWork(const Worked& worked, const ExpectedRows& expected, uint64_t bytes_max,
              link::BatchPartDone* done) {
  v1::BatchReply reply;
  uint64_t bytes = 0;
  uint32_t index = 0;
  for (; worked.results != nullptr && index < worked.results->statements.size(); ++index) {
    const v1::StatementResult& result = worked.results->statements[index];
    const uint64_t rows = result.columns().empty() ? result.rows_affected()
                                                   : static_cast<uint64_t>(result.rows_size());
    const uint64_t wanted = expected[index].value_or(rows);
    bytes += result.ByteSizeLong();
    done->unexpected = rows != wanted;
    if (done->unexpected || bytes > bytes_max) {
      done->failed_statement = index;
      done->failure = {
          Cause::kStatementFailed, "",
          done->unexpected
              ? "expected " + std::to_string(wanted) + " row(s), got " + std::to_string(rows)
              : "the results have " + std::to_string(bytes) +
                    " bytes, and the batch has room for " + std::to_string(bytes_max) +
                    ": select less, or use an ordinary transaction"};
      return;
    }
    *reply.add_results() = result;
  }
  if (worked.error) {
    done->failed_statement = index;
    done->failure = ShortFailure(worked.error->cause, worked.error->code, worked.error->message);
  } else if (const auto* no = worked.verdict ? std::get_if<Refusal>(&*worked.verdict) : nullptr) {
    done->failure = ShortFailure(no->cause, no->code, no->message);
  } else {
    if (worked.verdict) done->ticket = std::get<Ticket>(*worked.verdict);
    done->results = reply.SerializeAsString();
  }
}

}  // namespace

void RunBatchPart(Gate gate, const link::BatchPart& part,
                  const std::function<void(link::BatchPartDone)>& done) {
  const auto refuse = [done, gtrid = part.gtrid](uint64_t, const CallError& why) {
    done({.gtrid = gtrid, .refusal = {{why.code, why.message}, why.reason, why.retry_delay_ms}});
  };
  v1::BatchRequest batch;
  if (!batch.ParseFromString(part.statements) || (batch.statements().empty() && !part.gid)) {
    return refuse(0, InvalidCall("cannot decode the statements of the batch"));
  }
  ExpectedRows expected;
  const v1::OpenRequest open = OpenOf(part, batch, &expected);
  auto reply = [=, gtrid = part.gtrid,
                bytes_max = part.result_bytes_max](const Answer<OpenAnswer>& answer) {
    if (const auto* error = std::get_if<CallError>(&answer)) return refuse(0, *error);
    link::BatchPartDone result{.gtrid = gtrid};
    ReadWork(std::get<OpenAnswer>(answer).worked, expected, bytes_max, &result);
    done(std::move(result));
  };
  Admission admission(gate, refuse);
  admission.Admit(
      {[&part] { return part.client; },
       std::make_shared<access::Identity>(access::Identity{part.identities, part.serial})},
      OpenCall{open, std::move(reply)});
  admission.Flush();
}

}  // namespace assent::agent
