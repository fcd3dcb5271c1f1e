#include "coordinator/server/recovery/calls.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "base/acts/wire.h"
#include "coordinator/server/transactions/calls.h"
#include "link/inspection_wire.h"
#include "link/query_wire.h"

namespace assent::coordinator {
namespace {

uint64_t LongMilliseconds(Duration duration) {
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

void FillUnasked(const std::vector<UnaskedResource>& from,
                 google::protobuf::RepeatedPtrField<v1::UnaskedResource>* to) {
  for (const UnaskedResource& one : from) {
    v1::UnaskedResource* unasked = to->Add();
    unasked->set_resource(one.resource);
    unasked->set_agent_id(one.agent);
    unasked->set_reason(one.reason);
  }
}

template <typename Message>
void FillAdvice(const Advice& from, Message* message) {
  if (from.kind == Advice::Kind::kNone) return;
  v1::Advice* to = message->mutable_advice();
  to->set_action(static_cast<v1::Advice::Action>(from.kind));
  to->set_reason(from.reason);
  for (const Gid& gid : from.replaced) to->add_replaced(ToString(gid));
  for (const Gid& gid : from.withheld) to->add_withheld(ToString(gid));
}

Status CheckResource(const std::string& name) {
  if (IsResourceName(name)) return Ok();
  return InvalidArgument("resource name '" + name + "': must match [a-z][a-z0-9_]{0,31}");
}

}  // namespace

void Fill(const InDoubtAnswer& from, v1::ListInDoubtReply* to) {
  for (const InDoubtView& one : from.transactions) {
    v1::InDoubtTransaction* transaction = to->add_transactions();
    v1::GetReply view;
    Fill(one.transaction, &view);
    transaction->mutable_transaction()->Swap(view.mutable_transaction());
    transaction->set_decided_ms(LongMilliseconds(one.decided));
    FillAdvice(one.advice, transaction);
    for (const branch::Inspection& inspection : one.inspections) {
      link::Fill(inspection, transaction->add_inspections());
    }
  }
  to->set_more(from.more);
  FillUnasked(from.unasked, to->mutable_unasked());
}

void Fill(const OrphansAnswer& from, v1::ListOrphansReply* to) {
  for (const Orphan& one : from.orphans) {
    v1::Orphan* orphan = to->add_orphans();
    orphan->set_gid(ToString(one.gid));
    orphan->set_listed_by(one.listed_by);
    orphan->set_kind(one.kind);
    if (one.prepared_for) orphan->set_prepared_ms(static_cast<uint64_t>(one.prepared_for->count()));
    orphan->set_reason(one.reason);
    FillAdvice(one.advice, orphan);
  }
  FillUnasked(from.unasked, to->mutable_unasked());
}

void Fill(const ResolveAnswer& from, v1::ResolveReply* to) {
  for (const ResolvedBranch& one : from.branches) {
    v1::ResolvedBranch* branch = to->add_branches();
    branch->set_gid(ToString(one.plan.gid));
    branch->set_act(static_cast<v1::ResolvedBranch::Act>(one.plan.act));
    branch->set_why(one.plan.why);
    if (one.state) branch->set_state(static_cast<v1::BranchState>(*one.state));
    branch->set_detail(one.detail);
  }
  FillAdvice(from.advice, to);
  to->set_plan(from.plan);
  to->set_breaks(from.breaks);
  to->set_asked_by(from.asked_by);
  to->set_approve_within_ms(LongMilliseconds(from.approve_within));
  FillUnasked(from.unasked, to->mutable_unasked());
}

void Fill(const DrainAnswer& from, v1::DrainAgentReply* to) {
  to->set_live_branches(from.live);
  to->set_pending_branches(from.pending);
}

void Fill(const BackupPointAnswer& from, v1::BackupPointReply* to) {
  for (const DatabasePosition& one : from.positions) {
    v1::DatabasePosition* position = to->add_positions();
    position->set_resource(one.resource);
    position->set_kind(one.kind);
    position->set_server(one.server);
    position->set_position(one.position);
  }
  FillUnasked(from.unasked, to->mutable_unasked());
  to->set_held_ms(LongMilliseconds(from.held));
}

void Fill(const AskAnswer& from, v1::AskReply* to) {
  link::Fill(from.rows, to->mutable_columns(), to->mutable_rows());
  for (const std::string& name : from.resources) to->add_resources(name);
  FillUnasked(from.unasked, to->mutable_unasked());
  to->set_held_ms(LongMilliseconds(from.held));
}

void Fill(const ActsAnswer& from, v1::ListActsReply* to) {
  for (const acts::Act& act : from.acts) acts::Fill(act, to->add_acts());
  to->set_more(from.more);
  to->set_audit(from.audit);
  to->set_before(from.before);
}

void Fill(const ExamineAnswer& from, v1::ExamineReply* to) {
  for (const Examination& one : from.examinations) {
    v1::Examination* examination = to->add_examinations();
    examination->set_resource(one.resource);
    examination->set_agent_id(one.agent);
    examination->set_server(one.server);
    for (const checkup::Check& check : one.checks) link::Fill(check, examination->add_checks());
  }
  FillUnasked(from.unasked, to->mutable_unasked());
}

Result<InDoubtCall> FromProto(const v1::ListInDoubtRequest& request) {
  InDoubtCall call{.resource = request.resource(),
                   .label = request.label(),
                   .older_than = std::chrono::milliseconds(request.older_than_ms()),
                   .limit = request.limit() == 0 ? kListDefault : request.limit(),
                   .inspect = request.inspect()};
  if (call.limit > kListMax) {
    return InvalidArgument("limit " + std::to_string(call.limit) + ": at most " +
                           std::to_string(kListMax) + " at once; go on with `after`");
  }
  // A century: what is more would not fit.
  constexpr std::chrono::hours kOldest{24 * 36'525};
  if (request.older_than_ms() > static_cast<uint64_t>(LongMilliseconds(kOldest))) {
    return InvalidArgument("older_than_ms " + std::to_string(request.older_than_ms()) +
                           ": nothing is as old as that");
  }
  for (const auto& [text, to] :
       {std::pair(&request.gtrid(), &call.gtrid), std::pair(&request.after(), &call.after)}) {
    if (text->empty()) continue;
    Result<Gtrid> gtrid = ParseGtrid(*text);
    if (!gtrid.ok()) return gtrid.status();
    *to = *std::move(gtrid);
  }
  return call;
}

Status CheckReason(const std::string& reason) {
  if (reason.size() <= kReasonBytesMax) return Ok();
  return InvalidArgument("reason has " + std::to_string(reason.size()) + " bytes, at most " +
                         std::to_string(kReasonBytesMax) + " are kept");
}

Result<ResolveCall> FromProto(const v1::ResolveRequest& request) {
  if (request.known_outcome() && request.reason().empty()) {
    return InvalidArgument(
        "--known-outcome needs --reason TEXT: say how you know the outcome, for the audit log");
  }
  ResolveCall call{.wish = {.commit = request.commit(),
                            .break_atomicity = request.break_atomicity(),
                            .known_outcome = request.known_outcome()},
                   .plan = request.plan()};
  if (!request.gtrid().empty()) {
    if (!request.gid().empty()) {
      return InvalidArgument("gid and gtrid are both given: name one branch, or the transaction");
    }
    Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
    if (!gtrid.ok()) return gtrid.status();
    call.gtrid = *std::move(gtrid);
    return call;
  }
  Result<Gid> gid = ParseGid(request.gid());
  if (!gid.ok()) return gid.status();
  call.gtrid = std::move(gid->gtrid);
  call.only = std::move(gid->bqual);
  return call;
}

Result<InitResourceCall> FromProto(const v1::InitResourceRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return InitResourceCall{.resource = request.resource()};
}

Result<PauseCall> FromProto(const v1::PauseRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return PauseCall{.resource = request.resource()};
}

Result<PauseCall> FromProto(const v1::ResumeRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return PauseCall{.resource = request.resource(), .pause = false};
}

Result<DrainCall> FromProto(const v1::DrainAgentRequest& request) {
  constexpr uint64_t kKeepMax = 600'000;
  if (request.agent_id().empty()) return InvalidArgument("agent_id is empty: name the agent");
  if (request.keep_ms() > kKeepMax) {
    return InvalidArgument("keep_ms " + std::to_string(request.keep_ms()) + " is more than " +
                           std::to_string(kKeepMax) + ": ask for less, and repeat it");
  }
  return DrainCall{.agent = request.agent_id(),
                   .keep = std::chrono::milliseconds(request.keep_ms())};
}

Result<BackupPointCall> FromProto(const v1::BackupPointRequest& request) {
  constexpr size_t kNameBytesMax = 64;
  const std::string& name = request.name();
  const bool plain = std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("_.:-").find(static_cast<char>(c)) != std::string_view::npos;
  });
  if (name.empty() || name.size() > kNameBytesMax || !plain) {
    return InvalidArgument("name '" + name +
                           "': give 1 to 64 letters, digits, '_', '.', ':' or '-', such as "
                           "nightly-2026-12-24");
  }
  return BackupPointCall{.name = name};
}

Result<AskCall> FromProto(const v1::AskRequest& request) {
  constexpr size_t kSqlBytesMax = 100'000;
  constexpr uint32_t kLimitDefault = 10'000;
  constexpr uint32_t kLimitMax = 600'000;
  if (request.sql().find_first_not_of(" \t\r\n;") == std::string::npos) {
    return InvalidArgument("sql is empty: give a query, such as SELECT count(*) FROM accounts");
  }
  if (request.sql().size() > kSqlBytesMax) {
    return InvalidArgument("sql has " + std::to_string(request.sql().size()) +
                           " bytes: " + std::to_string(kSqlBytesMax) + " are the most");
  }
  if (request.limit_ms() > kLimitMax) {
    return InvalidArgument("limit_ms " + std::to_string(request.limit_ms()) + " is more than " +
                           std::to_string(kLimitMax) + ", ten minutes");
  }
  Result<AnswerFold> fold = AnswerFold::Make(request.reduce());
  if (!fold.ok()) return fold.status();
  return AskCall{.sql = request.sql(),
                 .resources = {request.resources().begin(), request.resources().end()},
                 .fold = *std::move(fold),
                 .limit = std::chrono::milliseconds(request.limit_ms() == 0 ? kLimitDefault
                                                                            : request.limit_ms()),
                 .consistent = request.consistent()};
}

Result<ActsCall> FromProto(const v1::ListActsRequest& request) {
  ActsCall call{.limit = request.limit() == 0 ? kListDefault : request.limit(),
                .before = request.before()};
  if (call.limit > kListMax) {
    return InvalidArgument("limit " + std::to_string(call.limit) + ": at most " +
                           std::to_string(kListMax) + " at once; go on with `before`");
  }
  return call;
}

Result<ExamineCall> FromProto(const v1::ExamineRequest& request) {
  ExamineCall call;
  for (const std::string& name : request.resources()) {
    if (Status named = CheckResource(name); !named.ok()) return named;
    call.resources.push_back(name);
  }
  return call;
}

}  // namespace assent::coordinator
