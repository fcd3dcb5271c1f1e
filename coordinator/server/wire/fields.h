// Limits and conversions of the fields that the calls of several features share.
#pragma once

#include <string>
#include <vector>

#include "assent/v1/admin_service.pb.h"
#include "base/clock.h"
#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

inline constexpr size_t kLabelBytesMax = 128;
inline constexpr uint32_t kListDefault = 100;
inline constexpr uint32_t kListMax = 1000;

// INVALID_ARGUMENT if `value` has more than `max` bytes.
Status CheckLength(const std::string& field, const std::string& value, size_t max);
void FillAbort(const AbortReason& from, v1::Abort* to);
// Validates the `limit` of a listing. `cursor` names the field that continues it.
Result<uint32_t> PageSize(uint32_t limit, const std::string& cursor);
uint64_t LongMilliseconds(Duration duration);
void FillUnasked(const std::vector<UnaskedResource>& from,
                 google::protobuf::RepeatedPtrField<v1::UnaskedResource>* to);

inline constexpr size_t kShownNameMax = 100;  // Longer than any resource name or agent id.
Status CheckResource(const std::string& name);

}  // namespace assent::coordinator
