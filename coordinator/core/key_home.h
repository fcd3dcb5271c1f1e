// Maps idempotency keys to coordinator groups.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace assent::coordinator {

// Returns a group from 0 to groups - 1. The result must be the same on every node and in every
// version, because a key must be looked up where it was used. When groups are added, a key either
// stays or moves to a new group (Lamping, Veach 2014, A Fast, Minimal Memory, Consistent Hash
// Algorithm).
uint32_t HomeOf(std::string_view client_key, uint32_t groups);

// Every group that owns the key for some group count up to `groups`, in ascending order. There are
// about ln(groups) + 1.
std::vector<uint32_t> HomesOf(std::string_view client_key, uint32_t groups);

}  // namespace assent::coordinator
