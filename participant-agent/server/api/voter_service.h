// Where other agents ask for this one's votes in three-phase commits, while no coordinator leads.
#pragma once

#include "assent/v1/voter_service.grpc.pb.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Thread-safe.
class VoterServiceImpl final : public v1::VoterService::CallbackService {
 public:
  explicit VoterServiceImpl(EventInbox& driver) : driver_(driver) {}

  grpc::ServerUnaryReactor* Ask(grpc::CallbackServerContext* context,
                                const v1::AskVotersRequest* request,
                                v1::AskVotersReply* reply) override;

 private:
  EventInbox& driver_;
};

}  // namespace assent::agent
