#include "coordinator/server/one_phase/records.h"

namespace assent::coordinator {

namespace {

void FillRecord(const OnePhaseEnds& from, v1::OnePhaseEnds* to) {
  v1::EndedEpoch* epoch = nullptr;
  for (const auto& [place, bits] : from.words) {
    if (epoch == nullptr || epoch->epoch() != place.epoch) epoch = to->add_epochs();
    epoch->set_epoch(place.epoch);
    v1::EndedWord* word = epoch->add_words();
    word->set_index(place.seq);
    word->set_bits(bits);
  }
}

}  // namespace

void Write(const OnePhaseFrom& record, v1::LogRecord* to) {
  to->mutable_one_phase_from()->set_seq(record.seq);
}

void Write(const OnePhaseEnds& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_one_phase_ends());
}

OnePhaseEnds Read(const v1::OnePhaseEnds& from) {
  OnePhaseEnds ends;
  for (const v1::EndedEpoch& epoch : from.epochs()) {
    for (const v1::EndedWord& word : epoch.words())
      ends.words[{epoch.epoch(), word.index()}] = word.bits();
  }
  return ends;
}

void WriteOnePhase(const OnePhaseOutcomes& state, v1::TableSnapshot* to) {
  for (const auto& [epoch, seq] : state.from) {
    v1::OnePhaseFrom* one = to->add_one_phase_from();
    one->set_epoch(epoch);
    one->set_seq(seq);
  }
  if (!state.ends.words.empty()) FillRecord(state.ends, to->mutable_one_phase_ends());
}

OnePhaseOutcomes ReadOnePhase(const v1::TableSnapshot& from) {
  OnePhaseOutcomes state{.from = {}, .ends = Read(from.one_phase_ends())};
  for (const v1::OnePhaseFrom& one : from.one_phase_from()) state.from[one.epoch()] = one.seq();
  return state;
}

}  // namespace assent::coordinator
