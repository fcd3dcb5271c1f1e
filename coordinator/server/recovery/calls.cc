#include "coordinator/server/recovery/calls.h"

#include <chrono>
#include <utility>

#include "coordinator/server/transactions/calls.h"
#include "coordinator/server/wire/fields.h"
#include "link/inspection_wire.h"

namespace assent::coordinator {
namespace {

template <typename Message>
void FillAdvice(const Advice& from, Message* message) {
  if (from.kind == Advice::Kind::kNone) return;
  v1::Advice* to = message->mutable_advice();
  to->set_action(static_cast<v1::Advice::Action>(from.kind));
  to->set_reason(from.reason);
  for (const Gid& gid : from.replaced) to->add_replaced(ToString(gid));
  for (const Gid& gid : from.withheld) to->add_withheld(ToString(gid));
}

}  // namespace

Result<OrphansCall> FromProto(const v1::ListOrphansRequest&) { return OrphansCall{}; }

Result<ForgetCall> FromProto(const v1::ForgetRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  return ForgetCall{.gtrid = *std::move(gtrid), .force = request.force()};
}

Result<EndCall> FromProto(const v1::EndTransactionRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  return EndCall{.gtrid = *std::move(gtrid)};
}

Result<InDoubtCall> FromProto(const v1::ListInDoubtRequest& request) {
  const Result<uint32_t> limit = PageSize(request.limit(), "after");
  if (!limit.ok()) return limit.status();
  InDoubtCall call{.resource = request.resource(),
                   .label = request.label(),
                   .older_than = std::chrono::milliseconds(request.older_than_ms()),
                   .limit = *limit,
                   .inspect = request.inspect()};
  // A century, to avoid overflow.
  constexpr std::chrono::hours kOldest{24 * 36'525};
  if (request.older_than_ms() > static_cast<uint64_t>(LongMilliseconds(kOldest))) {
    return InvalidArgument("older_than_ms " + std::to_string(request.older_than_ms()) +
                           ": must be at most 100 years");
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

Result<ResolveCall> FromProto(const v1::ResolveRequest& request) {
  if (request.known_outcome() && request.reason().empty()) {
    return InvalidArgument(
        "--known-outcome needs --reason TEXT: say how you know the outcome, for the audit log");
  }
  ResolveCall call{.request = {.commit = request.commit(),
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

}  // namespace assent::coordinator
