// Texts in an agent's reports that the leader acts on (docs/internals/protocols.md 10.2).
#pragma once

#include <string_view>

namespace assent::link {

// Begins the detail of an unexplained absence if the agent knows of the branch from the vote that
// counted, and not merely from a listing, which may be later than END.
inline constexpr std::string_view kKnownBeforeEnd = "known from its vote: ";
// The detail of a kCommitted that rests on WILL alone.
inline constexpr std::string_view kCommitUnconfirmed = "the database did not confirm the commit";

}  // namespace assent::link
