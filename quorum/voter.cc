#include "quorum/voter.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::quorum {

// Model: Bind.
std::optional<Entry> Voter::Bind() {
  if (bound_ || !may_vote()) return std::nullopt;
  bound_ = true;
  return Entry{.kind = Entry::Kind::kBound};
}

std::optional<Entry> Voter::Read() {
  if (!bound_ || reader_ || MutantOn(Mutant::kQuorumReaderForgets)) return std::nullopt;
  reader_ = true;
  return Entry{.kind = Entry::Kind::kReader};
}

Voter::Step Voter::Take(const Request& request) {
  if (outcome_.has_value()) return {.entry = std::nullopt, .answer = Decided{*outcome_}};
  if (refused_) return {.entry = std::nullopt, .answer = Refused{}};
  if (!bound_ && !std::holds_alternative<Told>(request)) {
    // Model: Refuse.
    // REFUSE: no YES can have been counted, and from now on none will be.
    refused_ = true;
    return {.entry = Entry{.kind = Entry::Kind::kRefused}, .answer = Refused{}};
  }
  return std::visit([this](const auto& r) { return On(r); }, request);
}

// Rule 2.
// Model: Promise.
Voter::Step Voter::On(const Elect& request) {
  if (request.ballot < promised_) {
    return {.entry = std::nullopt, .answer = Outranked{request.ballot, promised_}};
  }
  const Answer answer = Promised{request.ballot, accepted_};
  if (request.ballot == promised_) return {.entry = std::nullopt, .answer = answer};
  promised_ = request.ballot;
  return {.entry = Entry{.kind = Entry::Kind::kPromised, .proposal = {.ballot = promised_}},
          .answer = answer};
}

// Rule 3.
// Model: Accept.
Voter::Step Voter::On(const Accept& request) {
  const Proposal& proposal = request.proposal;
  if (proposal.ballot < promised_ && !MutantOn(Mutant::kQuorumPromiseIgnored)) {
    return {.entry = std::nullopt, .answer = Outranked{proposal.ballot, promised_}};
  }
  const Answer answer = Accepted{proposal.ballot};
  if (accepted_ == proposal) return {.entry = std::nullopt, .answer = answer};
  promised_ = std::max(promised_, proposal.ballot);
  accepted_ = proposal;
  return {.entry = Entry{.kind = Entry::Kind::kAccepted, .proposal = proposal}, .answer = answer};
}

// Model: Learn.
Voter::Step Voter::On(const Told& request) {
  outcome_ = request.outcome;
  return {.entry = std::nullopt, .answer = Decided{request.outcome}};
}

void Voter::Replay(const Entry& entry) {
  switch (entry.kind) {
    case Entry::Kind::kBound:
      bound_ = true;
      break;
    case Entry::Kind::kRefused:
      refused_ = true;
      break;
    case Entry::Kind::kReader:
      reader_ = true;
      break;
    case Entry::Kind::kAccepted:
      accepted_ = entry.proposal;
      [[fallthrough]];
    case Entry::Kind::kPromised:
      promised_ = std::max(promised_, entry.proposal.ballot);
      break;
  }
}

}  // namespace assent::quorum
