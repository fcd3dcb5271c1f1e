// The types that the calls of all features share.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>

#include "base/access/permit.h"
#include "link/words.h"

namespace assent::coordinator {

using link::Reason;
using link::Refusal;

template <typename T>
using Answer = std::variant<T, Refusal>;

// Runs once, on the driver thread, and must not block.
template <typename T>
using Reply = std::function<void(Answer<T>)>;

// The metadata by which a call names its group (admin_service.proto).
inline constexpr char kGroupHeader[] = "assent-group";

// The group that serves a call without a gtrid. A call declares it as `kScope`.
enum class Scope : uint8_t {
  kNamedGroup,  // The default: the group that the caller names, or else group 0.
  kEachGroup,   // Every group must be called, so the caller has to name one if there are several.
  kFirstGroup,  // Group 0 serves the whole cluster.
};

// The identity and the reason that the audit log records. A call declares it as `by`.
struct Operator {
  std::string who;     // Empty: assentd itself, which is not audited.
  bool named = false;  // Otherwise `who` is only a network address.
  std::string reason;
  uint64_t at_ms = 0;  // Since 1970.
  access::Permit permit{};
};

// A database that could not be queried.
struct UnaskedResource {
  std::string resource;
  std::string agent;
  std::string reason;
};

inline Refusal Stopping() {
  return {Unavailable(
              "this coordinator is stopping: retry, with the same gtrid for Commit and Rollback"),
          Reason::kNotLeader, 200};
}

}  // namespace assent::coordinator
