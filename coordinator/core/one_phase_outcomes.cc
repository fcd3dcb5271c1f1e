#include "coordinator/core/one_phase_outcomes.h"

#include <bit>

namespace assent::coordinator {

namespace {

constexpr uint64_t kSeqsPerWord = 64;
constexpr uint64_t kAbortBits = 0x5555'5555'5555'5555;

Position WordOf(Position position) { return {position.epoch, position.seq / kSeqsPerWord}; }
uint64_t CommitBit(Position position) { return uint64_t{1} << position.seq % kSeqsPerWord; }

// Both bits of each gtrid that has an outcome.
uint64_t KnownPairs(uint64_t word) { return ((word | word >> 1) & kAbortBits) * 3; }

}  // namespace

Outcome OnePhaseEnds::Of(Position position) const {
  const auto word = words.find(WordOf(position));
  if (word == words.end()) return Outcome::kUnknown;
  if ((word->second & CommitBit(position)) != 0) return Outcome::kCommitted;
  return (word->second & CommitBit(position) >> 1) != 0 ? Outcome::kAborted : Outcome::kUnknown;
}

void OnePhaseEnds::Set(Position position, bool committed) {
  uint64_t& word = words[WordOf(position)];
  word |= CommitBit(position) >> (committed ? 0 : 1) & ~KnownPairs(word);
}

void OnePhaseEnds::Merge(const OnePhaseEnds& other) {
  for (const auto& [place, bits] : other.words) {
    uint64_t& word = words[place];
    word |= bits & ~KnownPairs(word);
  }
}

void OnePhaseEnds::Remove(const OnePhaseEnds& other) {
  for (const auto& [place, bits] : other.words) {
    const auto word = words.find(place);
    if (word == words.end()) continue;
    word->second &= ~KnownPairs(bits);
    if (word->second == 0) words.erase(word);
  }
}

std::optional<Position> OnePhaseEnds::Newest() const {
  if (words.empty()) return std::nullopt;
  const auto& [place, bits] = *words.rbegin();
  return Position{place.epoch, place.seq * kSeqsPerWord + (std::bit_width(bits >> 1) | 1U)};
}

bool OnePhaseOutcomes::Covers(Position position) const {
  const auto first = from.find(position.epoch);
  return first != from.end() && position.seq >= first->second && position.seq % 2 == 1;
}

void OnePhaseOutcomes::Add(const OnePhaseEnds& record) {
  ends.Merge(record);
  while (ends.words.size() > kWordsMax) ends.words.erase(ends.words.begin());
}

Outcome OnePhaseOutcomes::Of(Position position) const {
  const bool dropped =
      ends.words.size() == kWordsMax && WordOf(position) < ends.words.begin()->first;
  return dropped ? Outcome::kExpired : ends.Of(position);
}

void OnePhaseOutcomes::ForgetBefore(Position watermark) {
  from.erase(from.begin(), from.lower_bound(watermark.epoch));
  ends.words.erase(ends.words.begin(), ends.words.lower_bound(WordOf(watermark)));
}

}  // namespace assent::coordinator
