#include "participant-agent/server/api/proto_convert.h"

#include <utility>

#include "base/rpc/status.h"
#include "link/voter_wire.h"
#include "link/wire.h"

namespace assent::agent {

static_assert(static_cast<int>(Cause::kMisuse) == v1::BRANCH_CAUSE_MISUSE);
static_assert(static_cast<int>(Cause::kLockTimeout) == v1::BRANCH_CAUSE_LOCK_TIMEOUT);
static_assert(static_cast<int>(Cause::kUnknownBranch) == v1::BRANCH_CAUSE_UNKNOWN_BRANCH);
static_assert(static_cast<int>(Cause::kWrongDatabase) == v1::BRANCH_CAUSE_WRONG_DATABASE);

adapters::Value FromProto(const v1::Value& value) {
  switch (value.kind_case()) {
    case v1::Value::kBoolean:
      return value.boolean();
    case v1::Value::kInteger:
      return int64_t{value.integer()};
    case v1::Value::kReal:
      return value.real();
    case v1::Value::kText:
      if (value.decimal()) return adapters::Decimal{value.text()};
      return value.text();
    case v1::Value::kBlob:
      return adapters::Bytes{value.blob()};
    case v1::Value::KIND_NOT_SET:
      return std::monostate{};
  }
  return std::monostate{};
}

void ToProto(const StatementError& error, v1::StatementError* out) {
  out->set_cause(static_cast<v1::BranchCause>(error.cause));
  out->set_database_code(error.code);
  out->set_message(error.message);
  out->set_branch_doomed(error.dooms);
}

void ToProto(const Verdict& verdict, v1::BranchVerdict* out) {
  if (const auto* refused = std::get_if<Refusal>(&verdict)) {
    v1::BranchRefusal* refusal = out->mutable_refusal();
    refusal->set_cause(static_cast<v1::BranchCause>(refused->cause));
    refusal->set_database_code(refused->code);
    refusal->set_message(link::Words(refused->message));
    return;
  }
  const Ticket& given = std::get<Ticket>(verdict);
  v1::Ticket* ticket = out->mutable_ticket();
  ticket->set_gid(ToString(given.gid));
  ticket->set_agent_incarnation(given.agent_incarnation);
  ticket->set_evidence(given.evidence);
  ticket->set_read_only(given.read_only);
}

adapters::Statement FromProto(const v1::Statement& statement) {
  adapters::Statement made{.sql = statement.sql(), .keep_on_error = statement.keep_on_error()};
  made.parameters.reserve(static_cast<size_t>(statement.parameters_size()));
  for (const v1::Value& value : statement.parameters()) {
    made.parameters.push_back(FromProto(value));
  }
  return made;
}

std::vector<adapters::Statement> FromProto(
    const google::protobuf::RepeatedPtrField<v1::Statement>& statements) {
  std::vector<adapters::Statement> made;
  made.reserve(static_cast<size_t>(statements.size()));
  for (const v1::Statement& statement : statements) made.push_back(FromProto(statement));
  return made;
}

adapters::Isolation FromProto(v1::IsolationLevel level) {
  if (level == v1::ISOLATION_LEVEL_READ_COMMITTED) return adapters::Isolation::kReadCommitted;
  if (level == v1::ISOLATION_LEVEL_REPEATABLE_READ) return adapters::Isolation::kRepeatableRead;
  if (level == v1::ISOLATION_LEVEL_SERIALIZABLE) return adapters::Isolation::kSerializable;
  return adapters::Isolation::kDefault;
}

namespace {

template <typename Reply>
void FillWorked(const Worked& worked, Reply* reply) {
  if (worked.results != nullptr) {
    const std::vector<v1::StatementResult>& results = worked.results->statements;
    reply->mutable_results()->Add(results.begin(), results.end());
  }
  if (worked.error.has_value()) {
    ToProto(*worked.error, reply->add_results()->mutable_error());
  }
  if (worked.verdict.has_value()) ToProto(*worked.verdict, reply->mutable_verdict());
}

}  // namespace

void Fill(const OpenAnswer& answer, v1::OpenReply* reply) {
  reply->set_gid(ToString(answer.gid));
  reply->set_remaining_ms(link::Milliseconds(answer.remaining));
  FillWorked(answer.worked, reply);
}

void Fill(const ExecuteAnswer& answer, v1::ExecuteReply* reply) {
  FillWorked(answer.worked, reply);
}

void Fill(const EnlistAnswer& answer, v1::EnlistReply* reply) {
  reply->set_gid(ToString(answer.gid));
  reply->set_remaining_ms(link::Milliseconds(answer.remaining));
  reply->set_kind(answer.kind);
  link::Fill(answer.statements, reply->mutable_statements());
}

void Fill(const Verdict& verdict, v1::VoteReply* reply) {
  ToProto(verdict, reply->mutable_verdict());
}

void Fill(const std::vector<link::VoterReplied>& answers, v1::AskVotersReply* reply) {
  for (const link::VoterReplied& one : answers) link::Fill(one, reply->add_answers());
}

grpc::Status ToGrpc(const CallError& error) {
  v1::ErrorDetail detail;
  detail.set_reason(static_cast<v1::Reason>(error.reason));
  detail.set_retry_delay_ms(error.retry_delay_ms);
  return rpc::ToGrpc(Status(error.code, error.message), detail);
}

}  // namespace assent::agent
