// `assentctl rollback` and `assentctl forget`, audited with the state that the transaction had.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/recovery/resolutions.h"
#include "coordinator/server/transactions/views.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Interventions {
 public:
  Interventions(AuditRecorder& audit, const Views& views, Resolutions& resolutions,
                std::function<void(RollbackCall&)> rollback)
      : audit_(audit), views_(views), resolutions_(resolutions), rollback_(std::move(rollback)) {}

  void Forget(ForgetCall& call);
  void RollBack(EndCall& call);

 private:
  std::string Found(const Gtrid& gtrid) const;

  AuditRecorder& audit_;
  const Views& views_;
  Resolutions& resolutions_;
  const std::function<void(RollbackCall&)> rollback_;
};

}  // namespace assent::coordinator
