#include "coordinator/server/history/calls.h"

#include "base/utf8_prefix.h"
#include "coordinator/server/wire/fields.h"

namespace assent::coordinator {

Result<AcceptResourceCall> FromProto(const v1::AcceptResourceRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return AcceptResourceCall{request.resource(), Utf8Prefix(request.agent_id(), kShownNameMax)};
}

Result<ClearResourceCall> FromProto(const v1::ClearResourceRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return ClearResourceCall{request.resource()};
}

Result<TornCall> FromProto(const v1::ListTornRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  if (request.after().empty()) return TornCall{request.resource()};
  const Result<Gtrid> after = ParseGtrid(request.after());
  if (!after.ok()) return InvalidArgument("after: " + after.status().message());
  return TornCall{request.resource(), *after};
}

void Fill(const TornAnswer& from, v1::ListTornReply* to) {
  for (const auto& [gtrid, kind] : from.page.transactions) {
    v1::TornTransaction* one = to->add_transactions();
    one->set_gtrid(ToString(gtrid));
    one->set_kind(static_cast<v1::TornTransaction::Kind>(kind));
  }
  to->set_more(from.page.more);
  to->set_expired(from.page.expired);
  to->set_cause(from.cause);
}

}  // namespace assent::coordinator
