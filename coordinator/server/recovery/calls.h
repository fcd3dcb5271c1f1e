// The calls of operators between their messages and the plain values of the driver; a part of
// proto_convert.h.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/driver/events.h"

namespace assent::coordinator {

inline constexpr size_t kReasonBytesMax = 500;

void Fill(const InDoubtAnswer& from, v1::ListInDoubtReply* to);
void Fill(const OrphansAnswer& from, v1::ListOrphansReply* to);
void Fill(const ResolveAnswer& from, v1::ResolveReply* to);
void Fill(const ExamineAnswer& from, v1::ExamineReply* to);
void Fill(const DrainAnswer& from, v1::DrainAgentReply* to);
void Fill(const BackupPointAnswer& from, v1::BackupPointReply* to);
void Fill(const AskAnswer& from, v1::AskReply* to);
void Fill(const ActsAnswer& from, v1::ListActsReply* to);
inline void Fill(const SetGroupsAnswer&, v1::SetGroupsReply*) {}
inline void Fill(const PauseAnswer&, v1::PauseReply*) {}
inline void Fill(const PauseAnswer&, v1::ResumeReply*) {}

// Without `reply` and `by`. INVALID_ARGUMENT names the field.
Result<InDoubtCall> FromProto(const v1::ListInDoubtRequest& request);
Result<ResolveCall> FromProto(const v1::ResolveRequest& request);
Result<ExamineCall> FromProto(const v1::ExamineRequest& request);
Result<InitResourceCall> FromProto(const v1::InitResourceRequest& request);
Result<PauseCall> FromProto(const v1::PauseRequest& request);
Result<PauseCall> FromProto(const v1::ResumeRequest& request);
Result<DrainCall> FromProto(const v1::DrainAgentRequest& request);
Result<BackupPointCall> FromProto(const v1::BackupPointRequest& request);
Result<AskCall> FromProto(const v1::AskRequest& request);
Result<ActsCall> FromProto(const v1::ListActsRequest& request);
// INVALID_ARGUMENT: it is too long to be kept.
Status CheckReason(const std::string& reason);

}  // namespace assent::coordinator
