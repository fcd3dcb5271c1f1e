// Between the messages of BranchService and the values of the driver and of the adapters. Pure.
#pragma once

#include <google/protobuf/repeated_field.h>
#include <grpcpp/support/status.h>

#include <vector>

#include "adapters/resource_manager.h"
#include "assent/v1/branch_service.pb.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

adapters::Value FromProto(const v1::Value& value);
adapters::Statement FromProto(const v1::Statement& statement);
std::vector<adapters::Statement> FromProto(
    const google::protobuf::RepeatedPtrField<v1::Statement>& statements);
adapters::Isolation FromProto(v1::IsolationLevel level);

void ToProto(adapters::Value value, v1::Value* out);
void ToProto(adapters::Column column, v1::Column* out);
void ToProto(adapters::ResultSet result, v1::ResultSet* out);
void ToProto(adapters::ResultSet result, v1::StatementResult* out);
void ToProto(const StatementError& error, v1::StatementError* out);
void ToProto(const Verdict& verdict, v1::BranchVerdict* out);

grpc::Status ToGrpc(const CallError& error);

}  // namespace assent::agent
