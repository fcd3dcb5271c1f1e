// The driver's interface to the outbox of one resource. Non-blocking. It posts SealsAsked and
// OutboxChecked by itself.
#pragma once

#include <cstdint>

#include "participant-agent/server/state/events.h"

namespace assent::agent {

class Outbox {
 public:
  virtual ~Outbox() = default;

  virtual void Probed(const adapters::ProbeReport& report) = 0;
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
