// The retained outcomes of the committed and ended transactions of one group incarnation
// (docs/internals/protocols.md 4.3 and 11): one bit each, and every winning attempt that was not
// the first. They are kept until the watermark passes them. Plain values, stored in snapshots.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>

#include "coordinator/core/types.h"

namespace assent::coordinator {

// (epoch, seq) in the order in which gtrids are issued.
struct Position {
  uint64_t epoch = 0;
  uint64_t seq = 0;
  auto operator<=>(const Position&) const = default;
};

inline Position PositionOf(const Gtrid& gtrid) { return {gtrid.epoch, gtrid.seq}; }

struct EndedTransactions {
  std::optional<Position> watermark;  // Outcomes at or below it may be forgotten.
  std::map<uint64_t, std::map<uint64_t, uint64_t>> bits;  // epoch -> seq/64 -> bits.
  // Branch number -> the committed attempt, unless it is the first. 0: no attempt committed.
  std::map<Position, std::map<uint32_t, uint32_t>> attempts;
  std::map<uint64_t, Position> marks;  // tick -> newest position seen by then.
  std::optional<Position> newest;      // Newest position of any decision applied.

  bool operator==(const EndedTransactions&) const = default;

  // Whether `position` is at or below the watermark, so that its outcome is no longer known.
  bool IsForgotten(Position position) const { return watermark && position <= *watermark; }
  // Whether the transaction has committed and ended, and is not forgotten.
  bool Has(Position position) const;
  // The attempt of this branch that an ended transaction committed; 0: none.
  uint32_t WinnerOf(Position position, uint32_t branch) const;
  // The number of retained outcomes.
  uint64_t Count() const;
  // The first tick by which a decision at this position or a later one had been applied. nullopt if
  // there was none at the last tick.
  std::optional<uint64_t> DecidedBy(Position position) const;

  void NoteDecided(Position position);
  // Records that the transaction has ended. Does nothing at or below the watermark.
  void Add(const Decision& decision);
  // Advances the watermark to the newest position decided by tick `ticks - retention`.
  void Tick(uint64_t ticks, uint64_t retention);
  // Whether the watermark has passed every decision.
  bool AllExpired() const { return !newest || IsForgotten(*newest); }

 private:
  void ForgetUpTo(Position position);
};

}  // namespace assent::coordinator
