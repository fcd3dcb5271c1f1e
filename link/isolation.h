// Isolation across databases (docs/internals/isolation.md).
#pragma once

#include <cstdint>

namespace assent::link {

// The numbers are those of assent.v1.TransactionIsolation.
enum class GlobalIsolation : uint8_t { kNone, kSerializable, kSnapshot };

// Begin gives the client this value in place of the holder's incarnation, which is random. The
// agent thereby learns the level from every client, and an older agent refuses the branch.
constexpr uint64_t HolderToken(uint64_t incarnation, GlobalIsolation level) {
  return incarnation ^ (static_cast<uint64_t>(level) << 62);
}

constexpr GlobalIsolation LevelInToken(uint64_t token, uint64_t incarnation) {
  if (token == HolderToken(incarnation, GlobalIsolation::kSnapshot))
    return GlobalIsolation::kSnapshot;
  return token == HolderToken(incarnation, GlobalIsolation::kSerializable)
             ? GlobalIsolation::kSerializable
             : GlobalIsolation::kNone;
}

}  // namespace assent::link
