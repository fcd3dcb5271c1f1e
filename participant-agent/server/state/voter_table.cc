#include "participant-agent/server/state/voter_table.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/log/log.h"
#include "base/mutant.h"

namespace assent::agent {

VoterTable::VoterTable(Journal& journal, Branches& branches)
    : journal_(journal), branches_(branches), random_(journal.agent_incarnation()) {
  for (const auto& [gid, seat] : journal.seats()) {
    for (const quorum::Entry& entry : seat.entries) seats_[gid].Replay(entry);
    unled_since_.try_emplace(gid.gtrid.group);
  }
}

// ---- Votes --------------------------------------------------------------------------------------

bool VoterTable::Bind(const Gid& gid, const std::vector<quorum::VoterPlace>& voters) {
  unled_since_.try_emplace(gid.gtrid.group);
  quorum::Voter& voter = seats_[gid];
  if (const std::optional<quorum::Entry> entry = voter.Bind()) {
    journal_.Vote({.gid = gid, .entry = *entry, .voters = voters});
  }
  return voter.may_vote();
}

void VoterTable::Vote(const link::VoteCast& vote, std::function<void()> send) {
  const Gid& gid = vote.gid;
  auto seat = seats_.find(gid);
  if (seat == seats_.end() || MutantOn(Mutant::kQuorumUnforcedVote)) return send();
  if (vote.vote == link::Vote::kReadOnly) {
    if (const std::optional<quorum::Entry> entry = seat->second.Read()) {
      journal_.Vote({.gid = gid, .entry = *entry, .voters = {}});
    }
  }
  journal_.WhenVoteForced(gid, std::move(send));
  if (vote.vote == link::Vote::kYes) journal_.Prepared(gid, vote.evidence);
}

void VoterTable::Ask(const link::VoterAsked& asked, const Answered& answered) {
  const Gid& gid = asked.gid;
  // After a repin an operator decides from the accepted proposals, so they must not change.
  if (journal_.IsOfOtherIncarnation(gid.gtrid) &&
      !std::holds_alternative<quorum::Told>(asked.request)) {
    return answered({gid, quorum::VoteUnknown{}});
  }
  auto seat = seats_.find(gid);
  // No voter has been told to forget a transaction that a coordinator still queries.
  const bool unasked =
      seat == seats_.end() && (branches_.IsUnasked(gid) ||
                               (asked.enlisted_in != 0 && journal_.GoesBackTo(asked.enlisted_in)));
  if (seat == seats_.end() && !unasked && !MutantOn(Mutant::kQuorumMissingRefuses)) {
    return answered({gid, quorum::VoteUnknown{}});
  }
  const quorum::Voter::Step step = seats_[gid].Take(asked.request);
  if (step.entry) journal_.Vote({.gid = gid, .entry = *step.entry, .voters = {}});
  if (unasked) branches_.GiveUp(gid);
  if (const auto* told = std::get_if<quorum::Told>(&asked.request)) {
    branches_.End(gid, told->outcome);
  }
  auto answer = [answered, reply = link::VoterReplied{gid, step.answer}] { answered(reply); };
  if (MutantOn(Mutant::kQuorumUnforcedAnswers)) return answer();
  journal_.WhenVoteForced(gid, std::move(answer));
}

void VoterTable::AskAll(const std::vector<link::VoterAsked>& asks,
                        const std::function<void(std::vector<link::VoterReplied>)>& reply) {
  if (asks.empty()) return reply({});
  const auto replies = std::make_shared<std::vector<link::VoterReplied>>();
  const Answered collect = [replies, reply, expected = asks.size()](link::VoterReplied one) {
    replies->push_back(std::move(one));
    if (replies->size() == expected) reply(std::move(*replies));
  };
  for (const link::VoterAsked& asked : asks) Ask(asked, collect);
}

void VoterTable::Learn(const Gid& gid, quorum::Value outcome) {
  if (auto seat = seats_.find(gid); seat != seats_.end()) seat->second.Take(quorum::Told{outcome});
}

void VoterTable::Forget(const Gid& gid) {
  seats_.erase(gid);
  const bool others = std::any_of(seats_.begin(), seats_.end(),
                                  [&](const auto& seat) { return seat.first.gtrid == gid.gtrid; });
  if (!others) terminations_.erase(gid.gtrid);
}

bool VoterTable::IsReader(const Gid& gid) const {
  auto seat = seats_.find(gid);
  return seat != seats_.end() && seat->second.reader();
}

// ---- Without a coordinator ----------------------------------------------------------------------

// The pause is random, since simultaneous proposers could preempt each other indefinitely.
Duration VoterTable::Pause() { return std::chrono::milliseconds(150 + random_() % 300); }

MonotonicTime VoterTable::Tick(MonotonicTime now, const std::function<bool(uint32_t)>& led) {
  MonotonicTime next = MonotonicTime::max();
  if (peers_ == nullptr) return next;
  for (auto& [group, since] : unled_since_) {
    since = led(group) ? std::nullopt : std::optional(since.value_or(now));
    if (!since) continue;
    next = std::min(next, now < *since + kPatience ? *since + kPatience : Terminate(group, now));
  }
  return next;
}

MonotonicTime VoterTable::Terminate(uint32_t group, MonotonicTime now) {
  MonotonicTime next = MonotonicTime::max();
  for (const auto& [gid, voter] : seats_) {
    if (gid.gtrid.group != group) continue;
    if (!voter.bound() || voter.outcome() || journal_.IsOfOtherIncarnation(gid.gtrid)) continue;
    const auto known = journal_.seats().find(gid);
    if (known == journal_.seats().end()) continue;
    auto [it, fresh] =
        terminations_.try_emplace(gid.gtrid, known->second.voters, journal_.agent_incarnation());
    if (fresh) LogWarning("ends_without_coordinator", {{"gtrid", ToString(gid.gtrid)}});
  }
  std::vector<Gtrid> open;
  for (const auto& [gtrid, termination] : terminations_) {
    if (gtrid.group == group && !termination.outcome() && !journal_.IsOfOtherIncarnation(gtrid))
      open.push_back(gtrid);
  }
  for (const Gtrid& gtrid : open) {
    Termination& termination = terminations_.at(gtrid);
    const quorum::Ballot before = termination.ballot();
    const std::vector<Termination::Ask> asks = termination.Tick(now, Pause());
    if (termination.ballot() != before) ++counts_.ballots;
    Send(gtrid, asks);
    EndIfDecided(gtrid, termination);
    next = std::min(next, termination.due());
  }
  return next;
}

void VoterTable::Flush() {
  for (auto& [address, asks] : std::exchange(gathered_, {})) peers_->Ask(address, std::move(asks));
}

void VoterTable::Send(const Gtrid& gtrid, const std::vector<Termination::Ask>& asks) {
  for (const Termination::Ask& ask : asks) {
    const Gid gid{gtrid, ask.voter};
    if (seats_.contains(gid)) {
      Ask({gid, ask.request}, [this](const link::VoterReplied& reply) { Take(reply); });
    } else if (!ask.address.empty() && peers_ != nullptr) {
      gathered_[ask.address].push_back({gid, ask.request});
    }
  }
}

void VoterTable::Take(const link::VoterReplied& reply) {
  auto it = terminations_.find(reply.gid.gtrid);
  if (it == terminations_.end() || it->second.outcome()) return;
  Send(it->first, it->second.Take(reply.gid.bqual, reply.answer));
  EndIfDecided(it->first, it->second);
}

void VoterTable::EndIfDecided(const Gtrid& gtrid, Termination& termination) {
  const std::vector<Termination::Ask> tell = termination.Tell();
  if (tell.empty()) return;
  const bool commit = *termination.outcome() == quorum::Value::kCommit;
  ++(commit ? counts_.committed : counts_.aborted);
  LogWarning("ended_without_coordinator",
             {{"gtrid", ToString(gtrid)}, {"outcome", commit ? "committed" : "aborted"}});
  Send(gtrid, tell);
}

}  // namespace assent::agent
