// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/backup/messages.h"

namespace assent::coordinator {

Result<BackupCall> FromProto(const v1::BackupRequest&);
Result<BackupPointCall> FromProto(const v1::BackupPointRequest& request);
void Fill(const BackupPointAnswer& from, v1::BackupPointReply* to);

}  // namespace assent::coordinator
