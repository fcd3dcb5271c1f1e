// The requests to the voters of a three-phase commit, and their answers
// (docs/internals/protocols.md 7). Values only.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <variant>

namespace assent::quorum {

// A higher ballot supersedes a lower one. Round 0 belongs to the leader that began the transaction.
struct Ballot {
  uint32_t round = 0;
  uint64_t proposer = 0;  // Distinguishes proposers that chose the same round.

  auto operator<=>(const Ballot&) const = default;
};

enum class Value : uint8_t { kCommit = 1, kAbort = 2 };

struct Proposal {
  Ballot ballot;
  Value value = Value::kAbort;

  bool operator==(const Proposal&) const = default;
};

// ---- Requests -----------------------------------------------------------------------------------

// Asks the voter to promise to reject lower ballots, and to return its accepted proposal.
struct Elect {
  Ballot ballot;

  bool operator==(const Elect&) const = default;
};
// Asks the voter to accept a value. Commit in ballot 0 is the pre-commit.
struct Accept {
  Proposal proposal;

  bool operator==(const Accept&) const = default;
};
// Announces the outcome.
struct Told {
  Value outcome = Value::kAbort;

  bool operator==(const Told&) const = default;
};
using Request = std::variant<Elect, Accept, Told>;

// ---- Answers ------------------------------------------------------------------------------------

struct Promised {
  Ballot ballot;
  std::optional<Proposal> accepted;  // The last one.

  bool operator==(const Promised&) const = default;
};
struct Accepted {
  Ballot ballot;

  bool operator==(const Accepted&) const = default;
};
// The voter has promised a higher ballot.
struct Outranked {
  Ballot ballot;  // The ballot of the request.
  Ballot by;

  bool operator==(const Outranked&) const = default;
};
// The outcome is known.
struct Decided {
  Value outcome = Value::kAbort;

  bool operator==(const Decided&) const = default;
};
// The voter has never voted yes, and never will: the outcome can only be abort.
struct Refused {
  bool operator==(const Refused&) const = default;
};
// The voter does not know whether it has voted: its journal was lost, or it was told to forget.
// This answer is not counted.
struct VoteUnknown {
  bool operator==(const VoteUnknown&) const = default;
};
using Answer = std::variant<Promised, Accepted, Outranked, Decided, Refused, VoteUnknown>;

}  // namespace assent::quorum
