// The access policy and its denials, as values that the log and the agent links carry.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace assent::access {

struct PolicyRecord {
  uint64_t version = 0;  // 0: there is no policy.
  std::string text{};
  std::string secret{};  // The key of transaction tokens.
  bool operator==(const PolicyRecord&) const = default;
};

struct Denial {
  std::string caller;
  std::string action;
  std::string missing;
  uint64_t count = 0;
  bool operator==(const Denial&) const = default;
};

// As assent.v1.AccessReport.
struct Report {
  uint64_t version = 0;
  std::vector<Denial> denials{};
  uint64_t unlisted = 0;
  bool operator==(const Report&) const = default;
};

}  // namespace assent::access
