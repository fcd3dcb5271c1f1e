// The transactions for which a journal has every record of one kind
// (docs/internals/protocols.md 10.1).
#pragma once

#include <algorithm>
#include <vector>

#include "base/ids.h"

namespace assent::link {

struct CoveredRange {
  // Each covers itself and all later transactions of the same incarnation of its group.
  std::vector<Gtrid> from{};
  // Each covers itself and the rest of its term only. The leader that announced it may have been
  // deposed, so a later term may have begun earlier.
  std::vector<Gtrid> terms{};

  bool CoversAllFrom(const Gtrid& gtrid) const { return Follows(from, gtrid, /*any_term=*/true); }
  bool Covers(const Gtrid& gtrid) const {
    return CoversAllFrom(gtrid) || Follows(terms, gtrid, /*any_term=*/false);
  }
  bool operator==(const CoveredRange&) const = default;

 private:
  static bool Follows(const std::vector<Gtrid>& starts, const Gtrid& gtrid, bool any_term) {
    return std::ranges::any_of(starts, [&](const Gtrid& first) {
      return first.incarnation == gtrid.incarnation && first.group == gtrid.group &&
             (any_term || first.epoch == gtrid.epoch) && first <= gtrid;
    });
  }
};

}  // namespace assent::link
