#include "link/access_wire.h"

namespace assent::link {

void Fill(const access::Report& from, v1::AccessReport* to) {
  to->Clear();  // A later report replaces a queued one.
  to->set_version(from.version);
  to->set_unlisted(from.unlisted);
  for (const access::Denial& denial : from.denials) {
    v1::AccessDenial* one = to->add_denials();
    one->set_caller(denial.caller);
    one->set_action(denial.action);
    one->set_missing(denial.missing);
    one->set_count(denial.count);
  }
}

void Fill(const OwnerAnswer& from, v1::OwnerAnswer* to) {
  to->set_request_id(from.request);
  to->set_code(static_cast<uint32_t>(from.refusal.status.code()));
  to->set_reason(static_cast<v1::Reason>(from.refusal.reason));
  to->set_message(from.refusal.status.message());
}

void AddAccess(const AgentInput& from, v1::AgentMessage* to) {
  if (from.access) Fill(*from.access, to->mutable_access());
  for (const OwnerQuestion& question : from.owner_questions) {
    v1::OwnerQuestion* one = to->add_owner_questions();
    one->set_request_id(question.request);
    one->set_gtrid(ToString(question.gtrid));
    one->mutable_identities()->Assign(question.identities.begin(), question.identities.end());
    one->set_action(question.action);
  }
}

void ReadAccess(const v1::AgentMessage& from, AgentInput* to) {
  for (const v1::OwnerQuestion& one : from.owner_questions()) {
    Result<Gtrid> gtrid = ParseGtrid(one.gtrid());
    if (!gtrid.ok()) continue;  // The agent refuses the call when its question times out.
    to->owner_questions.push_back({.request = one.request_id(),
                                   .gtrid = *std::move(gtrid),
                                   .identities = {one.identities().begin(), one.identities().end()},
                                   .action = one.action()});
  }
  if (!from.has_access()) return;
  access::Report report{.version = from.access().version(), .unlisted = from.access().unlisted()};
  for (const v1::AccessDenial& one : from.access().denials()) {
    report.denials.push_back({one.caller(), one.action(), one.missing(), one.count()});
  }
  to->access = std::move(report);
}

void ReadAccess(const v1::CoordinatorMessage& from, AgentOutput* to) {
  if (from.has_policy()) to->policy = ReadPolicy(from.policy());
  for (const v1::OwnerAnswer& one : from.owner_answers()) {
    to->owner_answers.push_back(
        {.request = one.request_id(),
         .refusal = {.status = {static_cast<Code>(one.code()), one.message()},
                     .reason = static_cast<Reason>(one.reason())}});
  }
}

}  // namespace assent::link
