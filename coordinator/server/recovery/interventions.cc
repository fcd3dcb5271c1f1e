#include "coordinator/server/recovery/interventions.h"

#include <string>
#include <utility>

#include "coordinator/server/audit/found_text.h"

namespace assent::coordinator {

std::string Interventions::Found(const Gtrid& gtrid) const {
  std::string found;
  GetCall look{gtrid, [&found](const Answer<TransactionView>& answer) {
                 const auto* view = std::get_if<TransactionView>(&answer);
                 if (view != nullptr) found = FoundText(*view);
               }};
  views_.Show(look);
  return found;
}

void Interventions::Forget(ForgetCall& call) {
  audit_.Around<ForgetCall>(call, acts::Kind::kForget, ToString(call.gtrid),
                            WithForce(call.force, Found(call.gtrid)),
                            [this](ForgetCall& recorded) { resolutions_.Forget(recorded); });
}

void Interventions::RollBack(EndCall& call) {
  audit_.Around<EndCall>(call, acts::Kind::kRollback, ToString(call.gtrid), Found(call.gtrid),
                         [this](EndCall& recorded) {
                           RollbackCall rollback{recorded.gtrid, std::move(recorded.reply)};
                           rollback.message = "rolled back by operator " + recorded.by.who;
                           if (!recorded.by.reason.empty())
                             rollback.message += ": " + recorded.by.reason;
                           rollback_(rollback);
                         });
}

}  // namespace assent::coordinator
