// Between the messages of the doors and the plain values of the driver.
#pragma once

#include <grpcpp/support/status.h>

#include <string>
#include <vector>

#include "assent/v1/admin_service.pb.h"
#include "assent/v1/transaction_service.pb.h"
#include "base/rpc/status.h"
#include "coordinator/server/driver/events.h"

namespace assent::coordinator {

// In one call of a client; more are refused with INVALID_ARGUMENT.
inline constexpr int kTicketsMax = 256;
inline constexpr int kFinishedMax = 1000;
inline constexpr size_t kClientKeyBytesMax = 128;
inline constexpr size_t kLabelBytesMax = 128;
inline constexpr uint32_t kListDefault = 100;
inline constexpr uint32_t kListMax = 1000;
inline constexpr size_t kFindBytesMax = 256;

// INVALID_ARGUMENT if `value` has more than `max` bytes.
Status CheckLength(const std::string& field, const std::string& value, size_t max);

void FillAbort(const AbortReason& from, v1::Abort* to);
grpc::Status ToGrpc(const Refusal& refusal);
void Fill(const Refusal& from, v1::CallError* to);

void Fill(const BeginAnswer& from, v1::BeginReply* to);
void Fill(const CommitAnswer& from, v1::CommitReply* to);
void Fill(const ReportAnswer& from, v1::ReportFinishedReply* to);
void Fill(const RollbackAnswer& from, v1::RollbackReply* to);
void Fill(const TransactionView& from, v1::GetReply* to);
void Fill(const ListAnswer& from, v1::ListReply* to);
void Fill(const PastAnswer& from, v1::ListPastReply* to);
void Fill(const StatusAnswer& from, v1::GetStatusReply* to);  // Without what only the node knows.
void Fill(const ForgetAnswer& from, v1::ForgetReply* to);
void Fill(const txlog::GroupProgress& from, v1::ListMembersReply* to);  // As for GetStatus.
void Fill(const MembershipAnswer& from, v1::AddMemberReply* to);
void Fill(const MembershipAnswer& from, v1::PromoteMemberReply* to);
void Fill(const MembershipAnswer& from, v1::RemoveMemberReply* to);
void Fill(const MembershipAnswer& from, v1::TransferLeadershipReply* to);

// What clients ask for, without `reply`. INVALID_ARGUMENT names the field.
Result<BeginCall> FromProto(const v1::BeginRequest& request);
Result<CommitCall> FromProto(const v1::CommitRequest& request);
Result<RollbackCall> FromProto(const v1::RollbackRequest& request);
Result<GetCall> FromProto(const v1::GetRequest& request);
Result<ReportCall> FromProto(const v1::ReportFinishedRequest& request);
Result<ListCall> FromProto(const v1::ListRequest& request);
Result<PastCall> FromProto(const v1::ListPastRequest& request);

}  // namespace assent::coordinator
