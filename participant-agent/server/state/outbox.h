// The driver's interface to the outbox of one resource. Non-blocking. It posts SealsAsked and
// OutboxChecked by itself.
#pragma once

#include <cstdint>
#include <string>

#include "participant-agent/server/state/events.h"

namespace assent::agent {

class Outbox {
 public:
  virtual ~Outbox() = default;

  virtual void Probed(const adapters::ProbeReport& report) = 0;
  // The run on which the leader of group 0 expects the resource; empty if it has no history.
  virtual void Accepted(const std::string& run) = 0;
  // The branch of a service is about to be committed or rolled back. The first call counts.
  virtual void Decided(const Gtrid& gtrid, bool commits) = 0;
  // The answer of one group out of `groups`.
  virtual void Take(const link::SealAnswer& answer, uint32_t group, uint32_t groups) = 0;
  // OutboxCommandDone follows.
  virtual void Run(CoordinatorLink* from, const link::OutboxCommand& command) = 0;
  // Whether a confirm or a cancel may be undelivered.
  virtual bool OwesServices() const = 0;
  // Signals all threads to stop. Only the destructor waits for them.
  virtual void Stop() = 0;
};

}  // namespace assent::agent
