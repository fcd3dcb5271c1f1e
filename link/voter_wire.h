// Encodes and decodes the voter messages of three-phase commit (assent/v1/voter_service.proto).
#pragma once

#include "assent/v1/voter_service.pb.h"
#include "link/messages.h"

namespace assent::link {

void Fill(const VoterAsked& from, v1::VoterRequest* to);
void Fill(const VoterReplied& from, v1::VoterAnswer* to);

// INVALID_ARGUMENT names the field.
Result<VoterAsked> FromProto(const v1::VoterRequest& from);
Result<VoterReplied> FromProto(const v1::VoterAnswer& from);

}  // namespace assent::link
