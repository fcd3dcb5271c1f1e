#include "coordinator/server/wire/fields.h"

#include <chrono>
#include <string>
#include <vector>

#include "base/utf8_prefix.h"

namespace assent::coordinator {

Status CheckLength(const std::string& field, const std::string& value, size_t max) {
  if (value.size() <= max) return Ok();
  return InvalidArgument(field + " has " + std::to_string(value.size()) + " bytes, at most " +
                         std::to_string(max) + " are allowed: '" + Utf8Prefix(value, 32) + "...'");
}

void FillAbort(const AbortReason& from, v1::Abort* to) {
  to->set_cause(static_cast<v1::AbortCause>(from.cause));
  to->set_branch_cause(static_cast<v1::BranchCause>(from.failure.cause));
  to->set_database_code(from.failure.code);
  to->set_message(from.failure.message);
  if (!from.gid) return;
  to->set_resource(from.gid->bqual.resource);
  to->set_gid(ToString(*from.gid));
}

Result<uint32_t> PageSize(uint32_t limit, const std::string& cursor) {
  if (limit <= kListMax) return limit == 0 ? kListDefault : limit;
  return InvalidArgument("limit " + std::to_string(limit) + ": at most " +
                         std::to_string(kListMax) + " at once; use `" + cursor +
                         "` for the next page");
}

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

Status CheckResource(const std::string& name) {
  if (IsResourceName(name)) return Ok();
  return InvalidArgument("resource name '" + Utf8Prefix(name, kShownNameMax) +
                         "': must match [a-z][a-z0-9_]{0,31}");
}

}  // namespace assent::coordinator
