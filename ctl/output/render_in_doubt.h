// In-doubt transactions, orphans and resolutions as text and JSON; see render.h.
#pragma once

#include <string>

#include "assent/v1/admin_service.pb.h"

namespace assent::ctl {

// Whether a database has confirmed one.
bool HasPreparedBranch(const v1::InDoubtTransaction& transaction);

// A line for each branch that has not ended.
std::string InDoubtText(const v1::ListInDoubtReply& reply);
// All that is known of each.
std::string InDoubtDetails(const v1::ListInDoubtReply& reply);
std::string InDoubtJson(const v1::ListInDoubtReply& reply);

std::string OrphansText(const v1::ListOrphansReply& reply);
std::string OrphansJson(const v1::ListOrphansReply& reply);

// What would happen.
std::string ResolveText(const v1::ResolveReply& reply);
// What did.
std::string ResolvedText(const v1::ResolveReply& reply);
std::string ResolveJson(const v1::ResolveReply& reply);

}  // namespace assent::ctl
