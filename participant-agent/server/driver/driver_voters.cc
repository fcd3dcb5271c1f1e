// The driver's half that faces the voters of three-phase commits (docs/internals/protocols.md 7).
#include <memory>
#include <utility>

#include "link/absence_words.h"
#include "participant-agent/server/driver/driver.h"

namespace assent::agent {

void Driver::On(VotersAsked& event) {
  struct Gathering {
    size_t expected = 0;
    std::vector<link::VoterReplied> replies;
    std::function<void(std::vector<link::VoterReplied>)> reply;
  };
  auto gathering = std::make_shared<Gathering>();
  gathering->expected = event.asks.size();
  gathering->reply = std::move(event.reply);
  if (event.asks.empty()) return gathering->reply({});
  for (const link::VoterAsked& asked : event.asks) {
    seats_.Ask(asked, [gathering](link::VoterReplied reply) {
      gathering->replies.push_back(std::move(reply));
      if (gathering->replies.size() == gathering->expected) {
        gathering->reply(std::move(gathering->replies));
      }
    });
  }
}

void Driver::On(VotersReplied& event) {
  for (const link::VoterReplied& reply : event.replies) seats_.Take(reply);
}

void Driver::AnswerVoters(Peer& peer, const std::vector<link::VoterAsked>& asks) {
  for (link::VoterAsked asked : asks) {
    if (!peer.leader || !binding_.IsNewest(peer.term, peer.group)) asked.enlisted_in = 0;
    seats_.Ask(asked, [&peer](link::VoterReplied reply) {
      if (peer.accepted) peer.out.voter_replies.push_back(std::move(reply));
    });
  }
}

bool Driver::IsUnasked(const Gid& gid) {
  const Live* live = Find(gid);
  // What is being ended was voted for, if perhaps by an earlier life of this agent.
  return live != nullptr && live->core.phase() != Branch::Phase::kFinishing &&
         live->core.phase() != Branch::Phase::kFinished;
}

void Driver::GiveUp(const Gid& gid) {
  if (Live* live = Find(gid)) Deliver(gid, *live, LaterEpochAnnounced{});
}

void Driver::End(const Gid& gid, quorum::Value outcome) {
  Finish({.gid = gid, .commit = outcome == quorum::Value::kCommit});
}

bool Driver::FinishReader(const link::FinishOrder& order) {
  if (!seats_.Has(order.gid)) return false;
  seats_.Learn(order.gid, order.commit ? quorum::Value::kCommit : quorum::Value::kAbort);
  if (!seats_.IsReader(order.gid)) return false;
  if (Peer* leader = LeaderOf(order.gid.gtrid)) {
    const auto state = order.commit ? BranchState::kCommitted : BranchState::kRolledBack;
    leader->out.finished.push_back({.gid = order.gid, .state = state, .detail = ""});
  }
  return true;
}

// The group may have ended the transaction while this agent was away: then only its forget is
// missing, and nobody would say it unasked.
void Driver::TellSeats(Peer& peer) {
  for (const auto& [gid, voter] : seats_.all()) {
    if (LeaderOf(gid.gtrid) != &peer) continue;
    const Live* live = Find(gid);
    const std::optional<quorum::Value>& outcome = voter.outcome();
    // Whoever has only read agrees with any outcome, and readers alone are committed unasked.
    if (!outcome || voter.reader()) {
      peer.out.inquiries.push_back({.gid = gid, .evidence = {}, .voter = true});
    } else if (live == nullptr || (live->core.over() && !live->core.heuristic())) {
      const bool commit = *outcome == quorum::Value::kCommit;
      const bool will_alone = commit && journal_.WordOn(gid) == JournalWord::kWill;
      peer.out.finished.push_back(
          {.gid = gid,
           .state = commit ? BranchState::kCommitted : BranchState::kRolledBack,
           .detail = std::string(will_alone ? link::kCommitUnconfirmed : "")});
    }
  }
}

}  // namespace assent::agent
