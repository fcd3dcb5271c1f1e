// The records of core/group_records.h to and from their messages, for record_proto.h.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/group_records.h"

namespace assent::coordinator::group_proto {

void Fill(const MoreGroups& from, v1::MoreGroups* to);
void Fill(const GroupLayout& from, v1::GroupLayout* to);
void Fill(const KeysMoved& from, v1::KeysMoved* to);
void Fill(const GroupNote& from, v1::GroupNote* to);

// DATA_LOSS for each.
Result<MoreGroups> Read(const v1::MoreGroups& from);
Result<GroupLayout> Read(const v1::GroupLayout& from);
Result<KeysMoved> Read(const v1::KeysMoved& from);
Result<GroupNote> Read(const v1::GroupNote& from);

}  // namespace assent::coordinator::group_proto
