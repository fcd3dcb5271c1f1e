// What the voters of a three-phase commit are asked, and what they answer
// (docs/internals/protocols.md 7). Values only.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <variant>

namespace assent::quorum {

// Of two ballots the greater one counts. Round 0 belongs to the leader that began the transaction.
struct Ballot {
  uint32_t round = 0;
  uint64_t proposer = 0;  // Tells apart who chose the same round.

  auto operator<=>(const Ballot&) const = default;
};

enum class Value : uint8_t { kCommit = 1, kAbort = 2 };

struct Proposal {
  Ballot ballot;
  Value value = Value::kAbort;

  bool operator==(const Proposal&) const = default;
};

// ---- Requests -----------------------------------------------------------------------------------

// "Take part in no ballot below this one, and say what you have accepted."
struct Elect {
  Ballot ballot;

  bool operator==(const Elect&) const = default;
};
// "Accept this value." Of ballot 0 and commit it is the pre-commit.
struct Accept {
  Proposal proposal;

  bool operator==(const Accept&) const = default;
};
// "This is the outcome."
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
// The voter has promised itself to a higher ballot.
struct Outranked {
  Ballot ballot;  // That was asked about.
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
// The voter can't tell whether it has voted: its journal was lost, or it has been told to forget.
// Counts for nothing.
struct NoWord {
  bool operator==(const NoWord&) const = default;
};
using Answer = std::variant<Promised, Accepted, Outranked, Decided, Refused, NoWord>;

}  // namespace assent::quorum
