// The replicated state of one-phase commit (docs/internals/protocols.md 5.6): the gtrids that may
// commit without a record, and the outcomes that leaders have learned. Only clients' answers use
// it.
#pragma once

#include <map>
#include <optional>

#include "coordinator/core/ended_transactions.h"

namespace assent::coordinator {

// ONE-PHASE-FROM: in the entry's term, odd sequence numbers from `seq` on are one-phase gtrids.
struct OnePhaseFrom {
  uint64_t seq = 0;
};

// Two bits for each one-phase gtrid, in the word of its seq: its own bit means committed, and the
// bit of its even neighbor aborted. As a record, it is ONE-PHASE-END.
struct OnePhaseEnds {
  std::map<Position, uint64_t> words;  // By epoch and seq / 64.

  bool operator==(const OnePhaseEnds&) const = default;

  Outcome Of(Position position) const;
  // Set and Merge never change a known outcome.
  void Set(Position position, bool committed);
  void Merge(const OnePhaseEnds& other);
  void Remove(const OnePhaseEnds& other);
  std::optional<Position> Newest() const;
};

struct OnePhaseOutcomes {
  // The outcomes of 8 million gtrids, in 16 MiB. Older ones expire early.
  static constexpr size_t kWordsMax = size_t{1} << 18;

  std::map<Term, uint64_t> from;
  OnePhaseEnds ends;

  bool operator==(const OnePhaseOutcomes&) const = default;

  // Whether `position` is that of a one-phase gtrid.
  bool Covers(Position position) const;
  void Add(const OnePhaseEnds& record);
  Outcome Of(Position position) const;
  void ForgetBefore(Position watermark);
};

}  // namespace assent::coordinator
