#include "base/acts/wire.h"

#include <string>

namespace assent::acts {

void Fill(const Act& from, v1::OperatorAct* to) {
  to->set_number(from.number);
  to->set_ends(from.ends);
  to->set_at_ms(from.at_ms);
  to->set_kind(static_cast<v1::OperatorAct::Kind>(from.kind));
  to->set_who(from.who);
  to->set_subject(from.subject);
  to->set_reason(from.reason);
  to->set_found(from.found);
  to->set_result(from.result);
  to->set_chain(from.chain);
}

Result<Act> Read(const v1::OperatorAct& from) {
  if (!v1::OperatorAct::Kind_IsValid(from.kind()) ||
      from.kind() == v1::OperatorAct::KIND_UNSPECIFIED) {
    return DataLoss("audit entry of unknown kind " + std::to_string(from.kind()));
  }
  return Act{.number = from.number(),
             .ends = from.ends(),
             .at_ms = from.at_ms(),
             .kind = static_cast<Kind>(from.kind()),
             .who = from.who(),
             .subject = from.subject(),
             .reason = from.reason(),
             .found = from.found(),
             .result = from.result(),
             .chain = from.chain()};
}

}  // namespace assent::acts
