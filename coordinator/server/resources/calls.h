// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/resources/messages.h"

namespace assent::coordinator {

Result<ResourcesCall> FromProto(const v1::ListResourcesRequest&);
Result<CatalogCall> FromProto(const v1::RemoveResourceRequest& request);
Result<CatalogCall> FromProto(const v1::ConfirmResourcesRequest&);
Result<InitResourceCall> FromProto(const v1::InitResourceRequest& request);
Result<PauseCall> FromProto(const v1::PauseRequest& request);
Result<PauseCall> FromProto(const v1::ResumeRequest& request);
Result<DrainCall> FromProto(const v1::DrainAgentRequest& request);
Result<ExamineCall> FromProto(const v1::ExamineRequest& request);
void Fill(const DrainAnswer& from, v1::DrainAgentReply* to);
void Fill(const ExamineAnswer& from, v1::ExamineReply* to);
void Fill(const ResourcesAnswer& from, v1::ListResourcesReply* to);

}  // namespace assent::coordinator
