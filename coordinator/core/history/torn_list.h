// Lists the transactions of a Loss.
#pragma once

#include <map>
#include <optional>

#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

struct TornPage {
  std::map<Gtrid, Torn> transactions{};
  bool more = false;
  bool expired = false;  // A range reaches beyond the retained outcomes.
};

TornPage ListTorn(const DecisionTable& table, const Loss& loss, const std::optional<Gtrid>& after,
                  size_t limit);

}  // namespace assent::coordinator
