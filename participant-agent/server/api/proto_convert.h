// Converts between the API's messages and the values of the driver and the adapters.
#pragma once

#include <google/protobuf/repeated_field.h>
#include <grpcpp/support/status.h>

#include <vector>

#include "adapters/resource_manager.h"
#include "assent/v1/branch_service.pb.h"
#include "assent/v1/voter_service.pb.h"
#include "participant-agent/server/state/events.h"
#include "participant-agent/server/state/results.h"

namespace assent::agent {

adapters::Value FromProto(const v1::Value& value);
adapters::Statement FromProto(const v1::Statement& statement);
std::vector<adapters::Statement> FromProto(
    const google::protobuf::RepeatedPtrField<v1::Statement>& statements);
adapters::Isolation FromProto(v1::IsolationLevel level);

void ToProto(const StatementError& error, v1::StatementError* out);
void ToProto(const Verdict& verdict, v1::BranchVerdict* out);

void Fill(const OpenAnswer& answer, v1::OpenReply* reply);
void Fill(const ExecuteAnswer& answer, v1::ExecuteReply* reply);
void Fill(const EnlistAnswer& answer, v1::EnlistReply* reply);
void Fill(const Verdict& verdict, v1::VoteReply* reply);
void Fill(const std::vector<link::VoterReplied>& answers, v1::AskVotersReply* reply);

grpc::Status ToGrpc(const CallError& error);

}  // namespace assent::agent
