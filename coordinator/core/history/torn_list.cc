#include "coordinator/core/history/torn_list.h"

#include <algorithm>

namespace assent::coordinator {
namespace {

constexpr uint64_t kOutcomesPerWord = 64;

// Adds the first commits of a range to a page, from one source in gtrid order.
class RangeReader {
 public:
  RangeReader(const GtridRange& range, size_t limit, TornPage& page)
      : range_(range), left_(limit), page_(page) {}

  // These two return whether later gtrids are wanted.
  bool Take(const Gtrid& gtrid) {
    if (left_ == 0 || gtrid >= range_.end) return false;
    if (gtrid < range_.first) return true;
    page_.transactions.emplace(gtrid, Torn::kInPeriod);
    return --left_ > 0;
  }
  bool TakeWord(Position word, uint64_t bits) {
    Gtrid gtrid = range_.first;
    gtrid.epoch = word.epoch;
    for (uint64_t bit = 0; bit < kOutcomesPerWord; ++bit) {
      gtrid.seq = word.seq * kOutcomesPerWord + bit;
      if ((bits >> bit & 1) != 0 && !Take(gtrid)) return false;
    }
    return true;
  }

  void Read(const EndedTransactions& ended) {
    const Position start = FirstWord();
    for (auto term = ended.bits.lower_bound(start.epoch); term != ended.bits.end(); ++term) {
      auto word = term->second.lower_bound(term->first == start.epoch ? start.seq : 0);
      for (; word != term->second.end(); ++word) {
        if (!TakeWord({term->first, word->first}, word->second)) return;
      }
    }
  }
  void Read(const OnePhaseEnds& ends) {
    constexpr uint64_t kCommitBits = 0xAAAA'AAAA'AAAA'AAAA;
    auto word = ends.words.lower_bound(FirstWord());
    while (word != ends.words.end() && TakeWord(word->first, word->second & kCommitBits)) ++word;
  }
  void Read(const std::map<Gtrid, DecisionTable::Unfinished>& unfinished) {
    auto entry = unfinished.lower_bound(range_.first);
    while (entry != unfinished.end() && Take(entry->first)) ++entry;
  }

 private:
  Position FirstWord() const { return {range_.first.epoch, range_.first.seq / kOutcomesPerWord}; }

  const GtridRange& range_;
  size_t left_;
  TornPage& page_;
};

}  // namespace

TornPage ListTorn(const DecisionTable& table, const Loss& loss, const std::optional<Gtrid>& after,
                  size_t limit) {
  const DecisionTable::State& state = table.state();
  Gtrid from = after.value_or(Gtrid{});
  if (after) ++from.seq;
  TornPage page;
  for (auto one = loss.suspects.lower_bound(from);
       one != loss.suspects.end() && page.transactions.size() <= limit; ++one) {
    page.transactions.insert(*one);
  }
  for (GtridRange range : loss.ranges) {
    const EndedTransactions* ended = table.EndedOf(range.first);
    page.expired = page.expired || ended == nullptr || ended->IsForgotten(PositionOf(range.first));
    range.first = std::max(range.first, from);
    if (range.first >= range.end) continue;
    RangeReader(range, limit + 1, page).Read(state.unfinished);
    if (ended != nullptr) RangeReader(range, limit + 1, page).Read(*ended);
    if (ended == &state.ended) RangeReader(range, limit + 1, page).Read(state.one_phase.ends);
  }
  page.more = page.transactions.size() > limit;
  while (page.transactions.size() > limit) page.transactions.erase(--page.transactions.end());
  return page;
}

}  // namespace assent::coordinator
