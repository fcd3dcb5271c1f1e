#include "participant-agent/server/api/branch_service.h"

#include <utility>

#include "adapters/common/decimal.h"
#include "base/rpc/caller.h"
#include "base/rpc/status.h"
#include "link/wire.h"
#include "participant-agent/server/api/proto_convert.h"
#include "participant-agent/server/api/row_writer.h"
#include "participant-agent/server/state/results.h"

namespace assent::agent {
namespace {

// Of a call whose reply may be large.
class LargeReply final : public grpc::ServerUnaryReactor {
 public:
  ResultMemory::Share held;
  void OnDone() override { delete this; }
};

// What the driver calls with its answer; `fill` puts that into the reply. gRPC lets any thread
// finish a reactor, once.
template <typename T, typename Fill>
Reply<T> Finishing(grpc::ServerUnaryReactor* reactor, Fill fill) {
  return [reactor, fill](Answer<T> answer) {
    if (const auto* error = std::get_if<CallError>(&answer)) {
      reactor->Finish(ToGrpc(*error));
      return;
    }
    fill(std::get<T>(std::move(answer)));
    reactor->Finish(grpc::Status::OK);
  };
}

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

template <typename T, typename Asked, typename Proto>
grpc::ServerUnaryReactor* Forward(EventInbox& driver, Result<Asked> asked, Proto* reply) {
  auto* reactor = new LargeReply;
  if (!asked.ok()) {
    reactor->Finish(rpc::ToGrpc(asked.status()));
    return reactor;
  }
  asked->reply = Finishing<T>(reactor, [reactor, reply](T answer) {
    reactor->held = std::move(answer.held);
    Fill(answer, reply);
  });
  if (!driver.TryPost(*std::move(asked))) reactor->Finish(ToGrpc(InboxFull()));
  return reactor;
}

// A text shown in a message, cut where it gets long.
std::string Shown(const std::string& text) {
  return '"' + (text.size() <= 100 ? text : text.substr(0, 100) + "...") + '"';
}

Status CheckStatements(const google::protobuf::RepeatedPtrField<v1::Statement>& statements) {
  if (static_cast<size_t>(statements.size()) > kStatementsMax) {
    return InvalidArgument(std::to_string(statements.size()) + " statements: at most " +
                           std::to_string(kStatementsMax) + " in one call");
  }
  for (const v1::Statement& statement : statements) {
    if (statement.sql().empty()) return InvalidArgument("a statement has no sql");
    if (statement.sql().size() > kSqlBytesMax) {
      return InvalidArgument("a statement has " + std::to_string(statement.sql().size()) +
                             " bytes of sql: at most " + std::to_string(kSqlBytesMax));
    }
    if (static_cast<size_t>(statement.parameters_size()) > kParametersMax) {
      return InvalidArgument("a statement has " + std::to_string(statement.parameters_size()) +
                             " parameters: at most " + std::to_string(kParametersMax));
    }
    for (int i = 0; i < statement.parameters_size(); ++i) {
      const v1::Value& value = statement.parameters(i);
      if (value.decimal() && !adapters::IsDecimal(value.text())) {
        return InvalidArgument("parameter " + std::to_string(i + 1) + " is the decimal " +
                               Shown(value.text()) +
                               ": give digits with a point, for example -12.50");
      }
    }
  }
  return Ok();
}

// Which transaction, which resource, which call.
Status CheckWhere(const std::string& gtrid_text, const std::string& resource,
                  const std::string& open_id) {
  if (auto gtrid = ParseGtrid(gtrid_text); !gtrid.ok()) {
    return InvalidArgument("gtrid: " + gtrid.status().message());
  }
  if (!IsResourceName(resource)) {
    return InvalidArgument("resource is " + Shown(resource) +
                           ": give a name as in the agent's configuration, at most " +
                           std::to_string(kResourceBytesMax) + " bytes");
  }
  if (open_id.empty() || open_id.size() > kOpenIdBytesMax) {
    return InvalidArgument("open_id has " + std::to_string(open_id.size()) + " bytes: give 1 to " +
                           std::to_string(kOpenIdBytesMax));
  }
  return Ok();
}

// Of a branch that Begin registered: its gid says which.
Status CheckRegistered(const v1::OpenRequest& request) {
  auto gid = ParseGid(request.gid());
  if (!gid.ok()) return InvalidArgument("gid: " + gid.status().message());
  if (!request.gtrid().empty() && request.gtrid() != ToString(gid->gtrid)) {
    return InvalidArgument("gtrid is " + Shown(request.gtrid()) +
                           ", which is not that of gid: leave it empty");
  }
  if (!request.resource().empty() && request.resource() != gid->bqual.resource) {
    return InvalidArgument("resource is " + Shown(request.resource()) +
                           ", which is not that of gid: leave it empty");
  }
  if (request.remaining_ms() == 0 || request.remaining_ms() > kRemainingMsMax) {
    return InvalidArgument(
        "remaining_ms is " + std::to_string(request.remaining_ms()) +
        ": with gid, give the time left until the transaction's deadline, 1 to " +
        std::to_string(kRemainingMsMax));
  }
  if (request.agent_incarnation() == 0) {
    return InvalidArgument(
        "agent_incarnation is 0: with gid, give what stands beside it in Begin's answer");
  }
  return Ok();
}

}  // namespace

Status CheckOpen(const v1::OpenRequest& request) {
  if (request.gid().empty()) {
    if (Status status = CheckWhere(request.gtrid(), request.resource(), request.open_id());
        !status.ok()) {
      return status;
    }
  } else if (Status status = CheckRegistered(request); !status.ok()) {
    return status;
  }
  if (!v1::IsolationLevel_IsValid(request.isolation())) {
    return InvalidArgument("isolation is " + std::to_string(request.isolation()) +
                           ": not one that this version knows");
  }
  return CheckStatements(request.statements());
}

Status CheckExecute(const v1::ExecuteRequest& request) {
  if (auto gid = ParseGid(request.gid()); !gid.ok()) {
    return InvalidArgument("gid: " + gid.status().message());
  }
  if (request.seq() == 0) return InvalidArgument("seq is 0: the first call has 1");
  return CheckStatements(request.statements());
}

Status CheckStream(const v1::ExecuteRequest& request) {
  if (request.statements_size() != 1) {
    return InvalidArgument(std::to_string(request.statements_size()) +
                           " statements: a stream is of one");
  }
  if (request.prepare()) {
    return InvalidArgument(
        "prepare is set, and a stream carries no vote: prepare with an Execute after it, which may "
        "have no statements");
  }
  return CheckExecute(request);
}

Status CheckEnlist(const v1::EnlistRequest& request) {
  if (Status status = CheckWhere(request.gtrid(), request.resource(), request.open_id());
      !status.ok()) {
    return status;
  }
  if (!request.has_app_held()) {
    return InvalidArgument("app_held is missing: say which session prepares, and who finishes");
  }
  if (Status status = link::FromProto(request.app_held()).status(); !status.ok()) return status;
  if (request.role().size() > kRoleBytesMax) {
    return InvalidArgument("role has " + std::to_string(request.role().size()) +
                           " bytes: at most " + std::to_string(kRoleBytesMax));
  }
  if (request.again().empty()) return Ok();
  auto again = ParseGid(request.again());
  if (!again.ok()) return InvalidArgument("again: " + again.status().message());
  if (ToString(again->gtrid) != request.gtrid() || again->bqual.resource != request.resource()) {
    return InvalidArgument("again is " + Shown(request.again()) +
                           ": give a gid of this gtrid and this resource");
  }
  return Ok();
}

Status CheckVote(const v1::VoteRequest& request) {
  if (auto gid = ParseGid(request.gid()); !gid.ok()) {
    return InvalidArgument("gid: " + gid.status().message());
  }
  return link::FromProto(request.app_held()).status();
}

Result<OpenAsked> ReadOpen(const v1::OpenRequest& request) {
  if (Status status = CheckOpen(request); !status.ok()) return status;
  OpenAsked asked;
  if (request.gid().empty()) {
    asked.gtrid = *ParseGtrid(request.gtrid());
    asked.open_id = request.open_id();
    asked.resource = request.resource();
  } else {
    asked.gid = *ParseGid(request.gid());
    asked.gtrid = asked.gid->gtrid;
    asked.holder = request.agent_incarnation();
    asked.remaining = std::chrono::milliseconds(request.remaining_ms());
  }
  asked.start = {.isolation = FromProto(request.isolation()), .read_only = request.read_only()};
  if (request.lock_timeout_ms() > 0) {
    asked.start.lock_timeout = std::chrono::milliseconds(request.lock_timeout_ms());
  }
  asked.work = {.statements = FromProto(request.statements()), .prepare = request.prepare()};
  return asked;
}

Result<ExecuteAsked> ReadExecute(const v1::ExecuteRequest& request) {
  if (Status status = CheckExecute(request); !status.ok()) return status;
  return ExecuteAsked{
      .gid = *ParseGid(request.gid()),
      .seq = request.seq(),
      .work = {.statements = FromProto(request.statements()), .prepare = request.prepare()},
      .reply = {}};
}

void Fill(const OpenAnswer& answer, v1::OpenReply* reply) {
  reply->set_gid(ToString(answer.gid));
  reply->set_remaining_ms(link::Milliseconds(answer.remaining));
  FillWorked(answer.worked, reply);
}

void Fill(const ExecuteAnswer& answer, v1::ExecuteReply* reply) {
  FillWorked(answer.worked, reply);
}

CallError InboxFull() {
  return {.code = Code::kResourceExhausted,
          .reason = Reason::kLimit,
          .message = "the agent has " + std::to_string(kInboxMax) +
                     " requests waiting, its maximum, or is stopping; retry",
          .retry_delay_ms = 100};
}

grpc::ServerUnaryReactor* BranchServiceImpl::Open(grpc::CallbackServerContext* context,
                                                  const v1::OpenRequest* request,
                                                  v1::OpenReply* reply) {
  Result<OpenAsked> asked = ReadOpen(*request);
  if (asked.ok()) asked->client = rpc::ClientOf(*context);
  return Forward<OpenAnswer>(driver_, std::move(asked), reply);
}

grpc::ServerUnaryReactor* BranchServiceImpl::Execute(grpc::CallbackServerContext*,
                                                     const v1::ExecuteRequest* request,
                                                     v1::ExecuteReply* reply) {
  return Forward<ExecuteAnswer>(driver_, ReadExecute(*request), reply);
}

grpc::ServerWriteReactor<v1::ExecutePart>* BranchServiceImpl::ExecuteStream(
    grpc::CallbackServerContext*, const v1::ExecuteRequest* request) {
  const std::shared_ptr<RowWriter> writer = RowWriter::Begin();
  if (Status status = CheckStream(*request); !status.ok()) {
    writer->Fail({.code = status.code(), .message = status.message()});
  } else if (!driver_.TryPost(StreamAsked{.gid = *ParseGid(request->gid()),
                                          .seq = request->seq(),
                                          .statement = FromProto(request->statements(0)),
                                          .stream = writer})) {
    writer->Fail(InboxFull());
  }
  return writer.get();
}

grpc::ServerUnaryReactor* BranchServiceImpl::Enlist(grpc::CallbackServerContext* context,
                                                    const v1::EnlistRequest* request,
                                                    v1::EnlistReply* reply) {
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  if (Status status = CheckEnlist(*request); !status.ok()) {
    reactor->Finish(rpc::ToGrpc(status));
    return reactor;
  }
  EnlistAsked asked{.gtrid = *ParseGtrid(request->gtrid()),
                    .open_id = request->open_id(),
                    .resource = request->resource(),
                    .role = request->role(),
                    .app_held = *link::FromProto(request->app_held()),
                    .again = {},
                    .reply = Finishing<EnlistAnswer>(reactor, [reply](const EnlistAnswer& answer) {
                      reply->set_gid(ToString(answer.gid));
                      reply->set_remaining_ms(link::Milliseconds(answer.remaining));
                      reply->set_kind(answer.kind);
                      link::Fill(answer.statements, reply->mutable_statements());
                    })};
  if (!request->again().empty()) asked.again = *ParseGid(request->again());
  if (!driver_.TryPost(std::move(asked))) reactor->Finish(ToGrpc(InboxFull()));
  return reactor;
}

grpc::ServerUnaryReactor* BranchServiceImpl::Vote(grpc::CallbackServerContext* context,
                                                  const v1::VoteRequest* request,
                                                  v1::VoteReply* reply) {
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  if (Status status = CheckVote(*request); !status.ok()) {
    reactor->Finish(rpc::ToGrpc(status));
    return reactor;
  }
  VoteCalled asked{.gid = *ParseGid(request->gid()),
                   .app_held = {},
                   .reply = Finishing<Verdict>(reactor, [reply](const Verdict& verdict) {
                     ToProto(verdict, reply->mutable_verdict());
                   })};
  if (request->has_app_held()) asked.app_held = *link::FromProto(request->app_held());
  if (!driver_.TryPost(std::move(asked))) reactor->Finish(ToGrpc(InboxFull()));
  return reactor;
}

}  // namespace assent::agent
