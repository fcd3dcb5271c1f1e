// One voter of a three-phase commit: the agent of one branch, or the coordinator group. It follows
// docs/internals/protocols.md 7.1. Names in capitals are journal records.
//
// Pure: the caller writes the entries to disk, and answers once they are durable.
#pragma once

#include <cstdint>
#include <optional>

#include "quorum/ballot.h"

namespace assent::quorum {

// The state that a voter must recover after a crash.
struct Entry {
  enum class Kind : uint8_t {
    kBound = 1,     // W: it may vote yes. From here on only a quorum decides.
    kRefused = 2,   // REFUSE: it will never vote yes.
    kPromised = 3,  // PROM: with the ballot.
    kAccepted = 4,  // ACC: with the ballot and the value.
    kReader = 5,    // The branch wrote nothing, so only the journal has its vote.
  };
  Kind kind = Kind::kBound;
  Proposal proposal{};

  bool operator==(const Entry&) const = default;
};

// Not thread-safe.
class Voter {
 public:
  struct Step {
    // Must be fsynced, with all earlier entries, before the answer is sent. If it is unset, the
    // earlier entries must still be.
    std::optional<Entry> entry;
    Answer answer;
  };

  // The branch's vote is requested. The vote may be sent once the entry is durable; the entry may
  // be written while the database prepares. nullopt if it already exists, the voter has refused, or
  // the outcome is known.
  std::optional<Entry> Bind();
  // The branch wrote nothing. The database keeps no trace of it, so the journal must.
  std::optional<Entry> Read();
  // False if it has refused or knows the outcome; its vote is then NO.
  bool may_vote() const { return !refused_ && !outcome_.has_value(); }
  bool bound() const { return bound_; }
  bool reader() const { return reader_; }

  // Rules 2 and 3: ELECT and ACCEPT. A duplicate request gets the same answer.
  Step Take(const Request& request);

  // After a restart, call this for each journal entry in order.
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
