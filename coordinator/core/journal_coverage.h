// Whether an agent's journal can be relied on for a transaction (docs/protocols.md 10.1).
#pragma once

#include <algorithm>

#include "base/ids.h"
#include "link/messages.h"

namespace assent::coordinator {

inline bool JournalCovers(const link::JournalReport& journal, const Gtrid& gtrid) {
  return std::ranges::any_of(journal.complete_from, [&](const Gtrid& first) {
    return first.incarnation == gtrid.incarnation && first.group == gtrid.group && first <= gtrid;
  });
}

}  // namespace assent::coordinator
