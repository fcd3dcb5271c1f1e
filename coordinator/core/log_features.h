// Which records a group may write. A node stops at a record that it can't read, so each feature
// waits until the group's record set includes it (docs/internals/log-format.md).
#pragma once

#include <cstdint>

namespace assent::coordinator {

// The newest record set that this version reads. Each set includes the earlier ones.
inline constexpr uint32_t kRecordSet = 6;
// A new group of several nodes starts with this set, until its members report the sets they read.
inline constexpr uint32_t kInitialRecordSet = 1;

enum class LogFeature : uint8_t {
  kAudit,
  kLocks,
  kCatalog,
  kMaintenance,
  kPolicy,
  kOnePhase,
  kKeyArchive,
  kHistory
};

// These numbers are part of the stored format, and must not change.
constexpr uint32_t MinimumRecordSet(LogFeature feature) {
  switch (feature) {
    case LogFeature::kAudit:
    case LogFeature::kLocks:
      return 1;
    case LogFeature::kCatalog:
    case LogFeature::kMaintenance:
      return 2;
    case LogFeature::kPolicy:
      return 3;
    case LogFeature::kOnePhase:
    case LogFeature::kKeyArchive:
      return 4;
    case LogFeature::kHistory:
      break;
  }
  return 6;
}

// Records that every member can read this set.
struct RecordSetRaised {
  uint32_t record_set = 0;
};

}  // namespace assent::coordinator
