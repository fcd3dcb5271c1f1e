// One voter of a three-phase commit: the agent of one branch, or the group of coordinators.
// Its rules are those of docs/internals/protocols.md 7.1, and names in capitals are the records of
// its journal.
//
// Pure: the shell keeps the entries on disk, and answers when they are there.
#pragma once

#include <cstdint>
#include <optional>

#include "quorum/ballot.h"

namespace assent::quorum {

// What a voter must find again after a crash.
struct Entry {
  enum class Kind : uint8_t {
    kBound = 1,     // W: it may vote yes. From here on only a quorum decides.
    kRefused = 2,   // REFUSE: it never will.
    kPromised = 3,  // PROM: with the ballot.
    kAccepted = 4,  // ACC: with the ballot and the value.
    kReader = 5,    // It has written nothing, and only its word counts.
  };
  Kind kind = Kind::kBound;
  Proposal proposal{};

  bool operator==(const Entry&) const = default;
};

// Not thread-safe.
class Voter {
 public:
  struct Step {
    // To be forced, together with every entry before it, before the answer leaves. Nothing: only
    // those before it.
    std::optional<Entry> entry;
    Answer answer;
  };

  // Its branch is asked for its vote. The vote leaves once the entry is on disk; it may be written
  // while the database prepares. Nothing: it is there, or the voter has refused.
  std::optional<Entry> Bind();
  // The branch has written nothing. The database keeps no trace of it, so the vote must.
  std::optional<Entry> Read();
  // It has refused, or knows the outcome: its vote is no.
  bool may_vote() const { return !refused_ && !outcome_.has_value(); }
  bool bound() const { return bound_; }
  bool reader() const { return reader_; }

  // Rules 2 and 3: ELECT and ACCEPT. Repeated requests are answered alike.
  Step Take(const Request& request);

  // After a restart: the entries of the journal, in order.
  void Replay(const Entry& entry);

  const Ballot& promised() const { return promised_; }
  const std::optional<Proposal>& accepted() const { return accepted_; }
  const std::optional<Value>& outcome() const { return outcome_; }

 private:
  Step On(const Elect& request);
  Step On(const Accept& request);
  Step On(const Told& request);

  bool bound_ = false;
  bool refused_ = false;
  bool reader_ = false;
  Ballot promised_;
  std::optional<Proposal> accepted_;
  std::optional<Value> outcome_;
};

}  // namespace assent::quorum
