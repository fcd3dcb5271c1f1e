#include "quorum/proposer.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"

namespace assent::quorum {

Proposer::Proposer(size_t voters, uint64_t own, Ballot above)
    : own_(own), seen_(above), answered_(voters, false), heard_(voters) {
  ASSENT_CHECK(voters % 2 == 1);
}

std::vector<Proposer::Ask> Proposer::PreCommit() {
  ballot_ = {.round = 0, .proposer = own_};
  seen_ = std::max(seen_, ballot_);
  Propose(Value::kCommit);
  return Asks();
}

std::vector<Proposer::Ask> Proposer::Elect() {
  if (outcome_.has_value()) return {};
  ballot_ = {.round = seen_.round + 1, .proposer = own_};
  seen_ = ballot_;
  stage_ = Stage::kElecting;
  answered_.assign(answered_.size(), false);
  newest_.reset();
  commits_ = 0;
  return Asks();
}

std::vector<Proposer::Ask> Proposer::Take(size_t voter, const Answer& answer) {
  if (outcome_.has_value() || voter >= answered_.size()) return {};
  heard_[voter] = answer;
  const Stage before = stage_;
  std::visit([&](const auto& a) { On(voter, a); }, answer);
  return before == Stage::kElecting && stage_ == Stage::kProposing ? Asks() : std::vector<Ask>{};
}

// Step 3: propose the value accepted in the highest ballot within a quorum. If none was accepted,
// propose abort: no party can have been told that the transaction committed, or ever will be.
// Model: CountPromise.
void Proposer::On(size_t voter, const Promised& answer) {
  if (stage_ != Stage::kElecting || answer.ballot != ballot_ || answered_[voter]) return;
  answered_[voter] = true;
  if (answer.accepted.has_value()) {
    if (answer.accepted->value == Value::kCommit) ++commits_;
    if (!newest_ || newest_->ballot < answer.accepted->ballot) newest_ = answer.accepted;
    seen_ = std::max(seen_, answer.accepted->ballot);
  }
  if (!Quorum()) return;
  if (MutantOn(Mutant::kQuorumCountsHeads)) {
    Propose(commits_ > answered_.size() / 2 ? Value::kCommit : Value::kAbort);
  } else {
    Propose(newest_ ? newest_->value : Value::kAbort);
  }
}

// Step 4.
// Model: CountAccepted.
void Proposer::On(size_t voter, const Accepted& answer) {
  if (stage_ != Stage::kProposing || answer.ballot != ballot_) return;
  answered_[voter] = true;
  if (Quorum()) outcome_ = value_;
}

void Proposer::On(size_t, const Outranked& answer) {
  seen_ = std::max(seen_, answer.by);
  if (answer.ballot == ballot_) stage_ = Stage::kOutranked;
}

// Step 2. Applies at any stage, whichever request the voter is answering.
// Model: HearOutcome.
void Proposer::On(size_t, const Decided& answer) {
  if (stage_ == Stage::kProposing && MutantOn(Mutant::kQuorumDeaf)) return;
  outcome_ = answer.outcome;
}

void Proposer::On(size_t voter, const Refused&) { On(voter, Decided{Value::kAbort}); }

void Proposer::Propose(Value value) {
  stage_ = Stage::kProposing;
  value_ = value;
  answered_.assign(answered_.size(), false);
}

std::vector<Proposer::Ask> Proposer::Again() {
  if (stage_ == Stage::kElecting && MutantOn(Mutant::kQuorumTimeOutDecides)) {
    // Classic three-phase commit: the voters that answer in time decide.
    if (std::find(answered_.begin(), answered_.end(), true) != answered_.end()) {
      outcome_ = commits_ > 0 ? Value::kCommit : Value::kAbort;
    }
  }
  if (outcome_.has_value() || stage_ == Stage::kIdle || stage_ == Stage::kOutranked) return {};
  return Asks();
}

size_t Proposer::answered() const {
  return static_cast<size_t>(std::count(answered_.begin(), answered_.end(), true));
}

bool Proposer::Quorum() const { return answered() > answered_.size() / 2; }

std::vector<Proposer::Ask> Proposer::Asks() const {
  std::vector<Ask> asks;
  for (size_t voter = 0; voter < answered_.size(); ++voter) {
    if (answered_[voter]) continue;
    if (stage_ == Stage::kElecting) {
      asks.push_back({voter, quorum::Elect{ballot_}});
    } else {
      asks.push_back({voter, Accept{{ballot_, value_}}});
    }
  }
  return asks;
}

}  // namespace assent::quorum
