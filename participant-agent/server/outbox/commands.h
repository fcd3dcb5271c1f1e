// Runs an operator's outbox commands on the database. The coordinator has validated them.
#pragma once

#include "assent/v1/outbox.pb.h"
#include "outbox/relay/store_handle.h"

namespace assent::agent {

Result<v1::OutboxReply> ListOutbox(outbox::Store& store, const v1::ListOutboxRequest& request);
// For every action but the installations.
Result<v1::OutboxReply> ManageOutbox(outbox::Store& store, const v1::ManageOutboxRequest& request);
// Runs the schema unless the database has that part.
Status Install(const outbox::Database& database, bool inbox);
Status RunSchema(const outbox::Database& database, bool inbox);

}  // namespace assent::agent
