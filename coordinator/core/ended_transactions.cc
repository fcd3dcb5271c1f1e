#include "coordinator/core/ended_transactions.h"

#include <bit>
#include <iterator>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

constexpr uint64_t kWordBits = 64;

}  // namespace

bool EndedTransactions::Has(Position position) const {
  if (IsForgotten(position)) return false;
  auto epoch = bits.find(position.epoch);
  if (epoch == bits.end()) return false;
  auto word = epoch->second.find(position.seq / kWordBits);
  return word != epoch->second.end() && (word->second >> position.seq % kWordBits & 1) != 0;
}

uint32_t EndedTransactions::WinnerOf(Position position, uint32_t branch) const {
  if (!Has(position)) return 0;
  // Only attempts other than the first are stored. A branch whose first attempt voted read-only was
  // never prepared, so no agent inquires about it.
  auto it = attempts.find(position);
  if (it == attempts.end()) return 1;
  auto winner = it->second.find(branch);
  return winner == it->second.end() ? 1 : winner->second;
}

uint64_t EndedTransactions::Count() const {
  uint64_t count = 0;
  for (const auto& [epoch, words] : bits) {
    for (const auto& [index, word] : words) {
      uint64_t alive = word;
      // The word that contains the watermark may still hold bits of expired outcomes.
      if (watermark && watermark->epoch == epoch && watermark->seq / kWordBits == index) {
        const uint64_t passed = watermark->seq % kWordBits + 1;
        alive = passed == kWordBits ? 0 : word >> passed;
      }
      count += static_cast<uint64_t>(std::popcount(alive));
    }
  }
  return count;
}

std::optional<uint64_t> EndedTransactions::DecidedBy(Position position) const {
  if (marks.empty() || marks.rbegin()->second < position) return std::nullopt;
  // Binary search: positions grow with the ticks. There may be a mark for each minute of a week,
  // and this is called for many transactions.
  uint64_t low = marks.begin()->first;
  uint64_t high = marks.rbegin()->first;
  while (low < high) {
    const auto mark = std::prev(marks.upper_bound(low + (high - low) / 2));
    if (mark->second < position) {
      low = std::next(mark)->first;
    } else {
      high = mark->first;
    }
  }
  return high;
}

void EndedTransactions::NoteDecided(Position position) {
  if (!newest || *newest < position) newest = position;
}

void EndedTransactions::Add(const Decision& decision) {
  const Position position = PositionOf(decision.gtrid);
  // A transaction that the watermark has passed was kept only while unfinished, and is now
  // forgotten.
  if (IsForgotten(position)) return;
  bits[position.epoch][position.seq / kWordBits] |= uint64_t{1} << position.seq % kWordBits;
  for (const DecidedBranch& branch : decision.branches) {
    if (branch.bqual.attempt != 1) attempts[position][branch.bqual.branch] = branch.bqual.attempt;
  }
  if (MutantOn(Mutant::kVoidedReaderWins)) return;
  for (uint32_t branch : decision.voided_readers) attempts[position][branch] = 0;
}

void EndedTransactions::Tick(uint64_t ticks, uint64_t retention) {
  if (newest && (marks.empty() || marks.rbegin()->second != *newest)) {
    marks.emplace(ticks, *newest);
  }
  if (ticks <= retention) return;
  auto end = marks.upper_bound(ticks - retention);
  if (end != marks.begin()) ForgetUpTo(std::prev(end)->second);
  marks.erase(marks.begin(), end);
}

void EndedTransactions::ForgetUpTo(Position position) {
  if (IsForgotten(position)) return;
  watermark = position;
  bits.erase(bits.begin(), bits.lower_bound(position.epoch));
  if (auto epoch = bits.find(position.epoch); epoch != bits.end()) {
    // Erase whole words only; Has checks the watermark first.
    epoch->second.erase(epoch->second.begin(),
                        epoch->second.lower_bound((position.seq + 1) / kWordBits));
    if (epoch->second.empty()) bits.erase(epoch);
  }
  attempts.erase(attempts.begin(), attempts.upper_bound(position));
}

}  // namespace assent::coordinator
