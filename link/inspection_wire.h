// Encodes and decodes operators' inspections of databases; part of link/wire.h.
#pragma once

#include "assent/v1/agent_link.pb.h"
#include "link/messages.h"

namespace assent::link {

void Fill(const branch::Inspection& from, v1::BranchInspection* to);
void Fill(const InspectAsked& from, v1::InspectDatabase* to);
void Fill(const Inspected& from, v1::DatabaseInspected* to);
void Fill(const checkup::Check& from, v1::Check* to);
void Fill(const ExamineAsked& from, v1::ExamineResource* to);
void Fill(const Examined& from, v1::ResourceExamined* to);

// INVALID_ARGUMENT names the gid that can't be read.
Result<InspectAsked> FromProto(const v1::InspectDatabase& from);
Result<Inspected> FromProto(const v1::DatabaseInspected& from);
ExamineAsked FromProto(const v1::ExamineResource& from);
Examined FromProto(const v1::ResourceExamined& from);

}  // namespace assent::link
