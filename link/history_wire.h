// The wire form of history checks.
#pragma once

#include "assent/v1/history.pb.h"
#include "base/types/history.h"

namespace assent::link {

void Fill(const history::Mark& from, v1::HistoryMark* to);
void Fill(const history::Query& from, v1::CheckHistory* to);
void Fill(const history::Report& from, v1::HistoryChecked* to);
history::Mark FromProto(const v1::HistoryMark& from);
history::Query FromProto(const v1::CheckHistory& from);
history::Report FromProto(const v1::HistoryChecked& from);

}  // namespace assent::link
