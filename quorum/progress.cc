#include "quorum/progress.h"

#include <variant>

namespace assent::quorum {
namespace {

std::string Number(const Ballot& ballot) {
  return std::to_string(ballot.round) + "." + std::to_string(ballot.proposer);
}

std::string Text(const Ballot& ballot) { return "ballot " + Number(ballot); }

const char* Text(Value value) { return value == Value::kCommit ? "commit" : "abort"; }

struct Words {
  std::string operator()(const Promised& said) const {
    const std::string promise = "voter: has promised " + Text(said.ballot) + ", had accepted ";
    if (!said.accepted) return promise + "nothing";
    return promise + Text(said.accepted->value) + " in " + Text(said.accepted->ballot);
  }
  std::string operator()(const Accepted& said) const {
    return "voter: has accepted in " + Text(said.ballot);
  }
  std::string operator()(const Outranked& said) const {
    return "voter: has promised " + Text(said.by) + " to another proposer";
  }
  std::string operator()(const Decided& said) const {
    return std::string("voter: knows the outcome, ") + Text(said.outcome);
  }
  std::string operator()(const Refused&) const { return "voter: has refused to vote yes"; }
  std::string operator()(const VoteUnknown&) const {
    return "voter: has no record of its vote; check that the agent has its original journal";
  }
};

}  // namespace

std::string ProgressOf(const Proposer& proposer) {
  if (proposer.outcome()) return "";
  const std::string count = ": " + std::to_string(proposer.answered()) + " of " +
                            std::to_string(proposer.voters()) + " voters have answered, " +
                            std::to_string(proposer.voters() / 2 + 1) + " are needed";
  switch (proposer.stage()) {
    case Proposer::Stage::kIdle:
      return "the voters will be asked for their accepted proposals";
    case Proposer::Stage::kElecting:
      return "the voters are asked in " + Text(proposer.ballot()) +
             " for their accepted proposals" + count;
    case Proposer::Stage::kProposing:
      return "the voters are asked in " + Text(proposer.ballot()) + " to accept " +
             Text(proposer.value()) + count;
    case Proposer::Stage::kOutranked:
      return "another proposer is running a higher ballot than " + Number(proposer.ballot());
  }
  return "";
}

std::string DescribeLastAnswer(const Proposer& proposer, size_t voter) {
  const std::optional<Answer>& heard = proposer.heard()[voter];
  return heard ? std::visit(Words{}, *heard) : "voter: has not answered yet";
}

}  // namespace assent::quorum
