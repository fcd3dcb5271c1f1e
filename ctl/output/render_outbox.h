// The text and JSON forms of an outbox.
#pragma once

#include <string>

#include "assent/v1/outbox.pb.h"

namespace assent::ctl {

std::string OutboxText(const v1::OutboxReply& reply);
std::string OutboxJson(const v1::OutboxReply& reply);

}  // namespace assent::ctl
