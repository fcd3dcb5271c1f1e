// The calls of `assentctl resource accept`, `torn` and `clear`.
#pragma once

#include <optional>
#include <string>

#include "coordinator/core/history/torn_list.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct HistoryAnswer {};
struct AcceptResourceCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  std::string resource;
  std::string agent;
  Reply<HistoryAnswer> reply{};
  Operator by{};
};
struct ClearResourceCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  std::string resource;
  Reply<HistoryAnswer> reply{};
  Operator by{};
};

struct TornAnswer {
  TornPage page{};
  std::string cause{};
};
struct TornCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  std::string resource;
  std::optional<Gtrid> after{};
  Reply<TornAnswer> reply{};
};

}  // namespace assent::coordinator
