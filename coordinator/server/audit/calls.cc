#include "coordinator/server/audit/calls.h"

#include "base/acts/wire.h"
#include "coordinator/server/wire/fields.h"

namespace assent::coordinator {

Result<ActsCall> FromProto(const v1::ListActsRequest& request) {
  const Result<uint32_t> limit = PageSize(request.limit(), "before");
  if (!limit.ok()) return limit.status();
  ActsCall call{.limit = *limit, .before = request.before()};
  return call;
}

void Fill(const ActsAnswer& from, v1::ListActsReply* to) {
  for (const acts::Act& act : from.acts) acts::Fill(act, to->add_acts());
  to->set_more(from.more);
  to->set_audit(from.audit);
  to->set_before(from.before);
}

}  // namespace assent::coordinator
