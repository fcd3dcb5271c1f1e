// A voter of a three-phase commit, and its address. Voters are listed in branch order. If their
// number is even, the coordinator group is an additional, last voter.
#pragma once

#include <string>

#include "base/ids.h"

namespace assent::quorum {

struct VoterPlace {
  Bqual bqual;
  std::string address;  // Of its agent, "host:port"; empty: no other agent can reach it.

  bool operator==(const VoterPlace&) const = default;
};

}  // namespace assent::quorum
